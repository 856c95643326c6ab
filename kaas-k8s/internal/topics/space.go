package topics

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// refusesRecords reports whether a fault is a full volume or a full team.
func (f fault) refusesRecords() bool { return f.why == reasonVolumeFull || f.why == reasonTeamFull }

// isAboutSpace also includes the warning before that.
func (f fault) isAboutSpace() bool { return f.refusesRecords() || f.why == reasonTeamAlmostFull }

// lacksSpace reports whether a problem about space affects a topic. A team's limit does not stop a
// mirror.
func lacksSpace(t *assignment.Topic, p decl.Problem) bool {
	if p.Kind == decl.VolumeFull {
		return slices.ContainsFunc(t.Partitions, func(row assignment.Partition) bool { return row.Location().Volume == p.Volume })
	}
	return p.Prefix != "" && strings.HasPrefix(t.Name, p.Prefix) && !t.Mirror.Follows()
}

// fullVolumeText replaces the problem's message, which has the paths, sizes and snapshots of the whole
// cluster. A team must not read those.
func fullVolumeText(volume string) string {
	return "the volume " + volume + " is full, so this topic's partitions on it refuse records: " +
		"delete topics or records, or ask the cluster's administrator, for whom kaas status has the details"
}

// warnOfSpace shows a fault about space in the condition Warning if Ready has another reason, as
// for a paused or refused resource.
func warnOfSpace(status *v1alpha1.KafkaTopicStatus, o *v1alpha1.KafkaTopic, f fault) {
	ready := meta.FindStatusCondition(status.Conditions, conditionReady)
	if f.isAboutSpace() && ready != nil && ready.Reason != string(f.why) {
		setCondition(status, o, conditionWarning, metav1.ConditionTrue, f.why, f.text)
	} else if c := meta.FindStatusCondition(status.Conditions, conditionWarning); c != nil && (fault{why: reason(c.Reason)}).isAboutSpace() {
		meta.RemoveStatusCondition(&status.Conditions, conditionWarning)
	}
}
