package clusterstatus

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/event"
)

const (
	// maxNamed bounds the topics or problems that one condition names.
	maxNamed = 5
	// faultGrace is how long a problem must last to become a condition, so that a rolling restart
	// writes none. It is also the least time between two changes of the message.
	faultGrace = 30 * time.Second
)

// isImmediate names the conditions that never pass by themselves. They have no grace period, and
// each change of their message is an event.
func isImmediate(condition string) bool {
	switch condition {
	case v1alpha1.ConditionDataMissing, v1alpha1.ConditionVolumeFull, v1alpha1.ConditionCoordinatorDamaged, v1alpha1.ConditionRevocationPending,
		v1alpha1.ConditionBackupFailed:
		return true
	}
	return false
}

// problemConditions lists every result of conditionOf.
func problemConditions() []string {
	all := []string{v1alpha1.ConditionCoordinatorDamaged}
	for _, class := range declare.ProblemClasses() {
		all = append(all, class.Condition())
	}
	return all
}

func conditionOf(p declare.Problem) string {
	if p.Kind == declare.PartitionDamaged && p.Topic == declare.CoordinatorTopic {
		return v1alpha1.ConditionCoordinatorDamaged
	}
	return p.Kind.Class().Condition()
}

// describeFaults sets a condition for each kind of fault, and removes it when the fault is
// known to be over.
func (w *writer) describeFaults(ctx context.Context, c *v1alpha1.KafkaCluster) {
	if w.MissingData != nil {
		topics, known := w.MissingData()
		message := ""
		// A volume with other topics is probably the right one, restored from before these were created.
		// Then only their KafkaTopics say so.
		if len(topics) > 0 && w.emptyVolume {
			message = fmt.Sprintf("the volume lacks the data of the topics %s, so they are not created automatically; "+
				"check that the right volume is mounted", abridged(topics, ", "))
		}
		setFault(c, v1alpha1.ConditionDataMissing, message, known)
	}
	if w.Problems == nil {
		return
	}
	jobFailed := w.relayBackupJob(c)
	problems, complete := w.Problems(ctx)
	lines := map[string][]string{}
	for _, p := range problems {
		lines[conditionOf(p)] = append(lines[conditionOf(p)], p.Line())
	}
	lines[v1alpha1.ConditionBackupFailed] = w.withoutRelayed(lines[v1alpha1.ConditionBackupFailed])
	pending := map[string]time.Time{}
	for _, condition := range problemConditions() {
		message := fmt.Sprintf("%.4000s", abridged(lines[condition], " | "))
		if message == "" && condition == v1alpha1.ConditionBackupFailed && jobFailed {
			continue // the operator removes it
		}
		shown := meta.FindStatusCondition(c.Status.Conditions, condition)
		if message != "" && !isImmediate(condition) && (shown == nil || shown.Message != message) {
			if since := cmp.Or(w.pending[condition], time.Now()); time.Since(since) < faultGrace {
				pending[condition] = since
				continue
			}
		}
		setFault(c, condition, message, complete)
	}
	w.pending = pending
}

func setFault(c *v1alpha1.KafkaCluster, kind, message string, complete bool) {
	if message != "" {
		meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{
			Type: kind, Status: metav1.ConditionTrue, Reason: kind, Message: fmt.Sprintf("%.4000s", message), ObservedGeneration: c.Generation,
		})
	} else if complete {
		meta.RemoveStatusCondition(&c.Status.Conditions, kind)
	}
}

func abridged(all []string, separator string) string {
	if len(all) <= maxNamed {
		return strings.Join(all, separator)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(all[:maxNamed], separator), len(all)-maxNamed)
}

// announceFaults writes an event for each fault that is new in the stored status.
func (w *writer) announceFaults(ctx context.Context, before, stored *v1alpha1.KafkaCluster) {
	for _, c := range stored.Status.Conditions {
		old := meta.FindStatusCondition(before.Status.Conditions, c.Type)
		changed := isImmediate(c.Type) && (old == nil || old.Message != c.Message)
		if isNew := old == nil && slices.Contains(problemConditions(), c.Type); !isNew && !changed {
			continue
		}
		if err := event.Write(ctx, w.Client, "KafkaCluster", stored, corev1.EventTypeWarning, c.Reason, c.Message); err != nil {
			w.Logger.Debug().Err(err).Msg("cannot write an event")
		}
	}
}
