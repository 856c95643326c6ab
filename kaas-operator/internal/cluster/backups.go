package cluster

import (
	"context"
	"fmt"
	"maps"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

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
	labels := client.MatchingLabels{}
	maps.Copy(labels, p.cluster.Spec.PodSelector)
	labels["app.kubernetes.io/component"] = "backup"
	var jobs batchv1.JobList
	if err := p.uncached.List(ctx, &jobs, client.InNamespace(p.cluster.Namespace), labels); err != nil {
		log.FromContext(ctx).V(1).Info("cannot list the Jobs of backups", "error", err.Error()) // an earlier chart's Role does not allow it
		return nil
	}
	message := describeBackupJobs(jobs.Items, ptr.Deref(status.LastBackupTime, metav1.Time{}).Time)
	if message == "" {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionBackupFailed)
		return nil
	}
	return []metav1.Condition{condition.True(v1alpha1.ConditionBackupFailed, v1alpha1.ReasonBackupJobFailed, message)}
}

// describeBackupJobs describes the newest Job that has failed or has not begun, unless a backup has
// succeeded since.
func describeBackupJobs(jobs []batchv1.Job, lastBackup time.Time) (message string) {
	since := lastBackup
	for i := range jobs {
		if done := jobs[i].Status.CompletionTime; done != nil && done.After(since) {
			since = done.Time
		}
	}
	for i := range jobs {
		job, created := &jobs[i], jobs[i].CreationTimestamp.Time
		switch {
		case !created.After(since):
		case hasFailed(job):
			since, message = created, fmt.Sprintf("the Job %s has failed; see kubectl logs job/%[1]s --all-containers", job.Name)
		case time.Since(created) >= backupStartTimeout && ptr.Deref(job.Status.Ready, 0) == 0:
			since, message = created, fmt.Sprintf("the Job %s has no running pod after ten minutes; see kubectl describe job/%[1]s, and its pods", job.Name)
		}
	}
	return message
}

func hasFailed(job *batchv1.Job) bool {
	for _, c := range job.Status.Conditions {
		if c.Type == batchv1.JobFailed && c.Status == corev1.ConditionTrue {
			return true
		}
	}
	return false
}
