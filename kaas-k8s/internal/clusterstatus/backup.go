package clusterstatus

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// relayBackupJob passes on what the operator reports about a backup's Job, and returns whether the
// condition is the operator's.
func (w *writer) relayBackupJob(c *v1alpha1.KafkaCluster) (isOperators bool) {
	message := ""
	if shown := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionBackupFailed); shown != nil && shown.Reason == v1alpha1.ReasonBackupJobFailed {
		message, isOperators = shown.Message, true
	}
	w.relayed = [2]string{w.relayed[1], message}
	if w.BackupJobFailed != nil {
		w.BackupJobFailed(message)
	}
	return isOperators
}

// withoutRelayed drops the problems that only repeat the operator. The list of problems may lag, so the
// previous message is dropped too.
func (w *writer) withoutRelayed(lines []string) []string {
	return slices.DeleteFunc(lines, func(line string) bool { return slices.Contains(w.relayed[:], line) })
}
