package cluster_test

import (
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
)

func TestBackupJobsThatTheBrokersCannotSee(t *testing.T) {
	ago := func(d time.Duration) *metav1.Time { return &metav1.Time{Time: time.Now().Add(-d)} }
	job := func(name string, age time.Duration, status batchv1.JobStatus) batchv1.Job {
		j := batchv1.Job{ObjectMeta: named(name), Status: status}
		j.CreationTimestamp, j.Labels = *ago(age), map[string]string{"app": "kaas", "app.kubernetes.io/component": "backup"}
		return j
	}
	failed := batchv1.JobStatus{Conditions: []batchv1.JobCondition{{Type: batchv1.JobFailed, Status: corev1.ConditionTrue}}}
	foreign := job("other", time.Hour, failed)
	foreign.Labels["app"] = "other"
	stale := []metav1.Condition{{Type: v1alpha1.ConditionBackupFailed, Status: metav1.ConditionTrue, Reason: v1alpha1.ReasonBackupJobFailed, Message: "old"}}
	stored := []metav1.Condition{{Type: v1alpha1.ConditionBackupFailed, Status: metav1.ConditionTrue, Reason: v1alpha1.ConditionBackupFailed, Message: "refused"}}
	for name, c := range map[string]struct {
		jobs           []batchv1.Job
		status         v1alpha1.KafkaClusterStatus
		want, warnings string
	}{
		"starting": {jobs: []batchv1.Job{job("a", time.Minute, batchv1.JobStatus{Active: 1})}},
		"running":  {jobs: []batchv1.Job{job("a", time.Hour, batchv1.JobStatus{Active: 1, Ready: new(int32(1))})}},
		"not begun": {
			jobs: []batchv1.Job{job("a", 11*time.Minute, batchv1.JobStatus{Active: 1})},
			want: "the Job a has no running pod after ten minutes; see kubectl describe job/a, and its pods", warnings: "BackupJobFailed",
		},
		"failed": {
			jobs: []batchv1.Job{job("a", time.Minute, failed), job("b", time.Hour, failed)},
			want: "the Job a has failed; see kubectl logs job/a --all-containers", warnings: "BackupJobFailed",
		},
		"a later Job has succeeded": {
			jobs:   []batchv1.Job{job("a", 2*time.Hour, failed), job("b", time.Hour, batchv1.JobStatus{CompletionTime: ago(time.Minute)})},
			status: v1alpha1.KafkaClusterStatus{Conditions: stale},
		},
		"a later backup":     {jobs: []batchv1.Job{job("a", time.Hour, failed)}, status: v1alpha1.KafkaClusterStatus{LastBackupTime: ago(time.Minute)}},
		"of another release": {jobs: []batchv1.Job{foreign}},
		"the controller's":   {status: v1alpha1.KafkaClusterStatus{Conditions: stored}, want: "refused"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.declare(1, "name: plain, port: 9092, type: internal")
			cluster := get(f, "kaas", &v1alpha1.KafkaCluster{})
			cluster.Status, f.Warnings = c.status, nil
			must.Succeed(f.t, f.Admin.Status().Update(t.Context(), cluster))
			for _, j := range c.jobs {
				status := j.Status
				must.Succeed(f.t, f.Admin.Create(t.Context(), &j))
				j.Status = status
				must.Succeed(f.t, f.Admin.Status().Update(t.Context(), &j))
			}
			f.converge()
			conditions, got := get(f, "kaas", &v1alpha1.KafkaCluster{}).Status.Conditions, ""
			if shown := meta.FindStatusCondition(conditions, v1alpha1.ConditionBackupFailed); shown != nil {
				got = shown.Message
			}
			f.equal("message", got, c.want)
			f.equal("warnings", f.Warnings, "["+c.warnings+"]")
			f.equal("ready", meta.IsStatusConditionTrue(conditions, v1alpha1.ConditionReady), "true")
		})
	}
}
