package cluster

import (
	"context"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
)

// backupStartTimeout allows for a new node, and for pulling the images.
const backupStartTimeout = 10 * time.Minute

// checkBackups reports the backups that the brokers cannot know of, because their pods do not start or
// cannot connect. The active controller's condition says more, so it is left alone.
func (p *pass) checkBackups(ctx context.Context, status *v1alpha1.KafkaClusterStatus) []metav1.Condition {
	if shown := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionBackupFailed); shown != nil && shown.Reason != v1alpha1.ReasonBackupJobFailed {
		return nil
	}
	if !p.jobsKnown {
		return nil
	}
	message := p.describeBackupJobs(ctx, ptr.Deref(status.LastBackupTime, metav1.Time{}).Time)
	if message == "" {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionBackupFailed)
		return nil
	}
	return []metav1.Condition{condition.True(v1alpha1.ConditionBackupFailed, v1alpha1.ReasonBackupJobFailed, message)}
}

// describeBackupJobs describes the newest Job that has failed or has not begun, unless a backup has
// succeeded since.
func (p *pass) describeBackupJobs(ctx context.Context, lastBackup time.Time) string {
	jobs := slices.DeleteFunc(slices.Clone(p.jobs.Items), func(job batchv1.Job) bool { return !isBackup(&job) })
	since := lastBackup
	for i := range jobs {
		if done := jobs[i].Status.CompletionTime; done != nil && done.After(since) {
			since = done.Time
		}
	}
	var newest *batchv1.Job
	for i := range jobs {
		job, created := &jobs[i], jobs[i].CreationTimestamp.Time
		late := time.Since(created) >= backupStartTimeout && ptr.Deref(job.Status.Ready, 0) == 0
		if created.After(since) && (failureOf(job) != nil || late) {
			since, newest = created, job
		}
	}
	switch {
	case newest == nil:
		return ""
	case failureOf(newest) != nil:
		return p.describeFailedJob(ctx, newest)
	}
	late := explained("the Job "+newest.Name+" has no running pod after ten minutes", p.diagnoseWaitingJob(ctx, newest).text)
	return late + "; see kubectl describe job/" + newest.Name + ", and its pods"
}
