package clusterstatus

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/event"
)

// maxNamed bounds the topics or problems that one condition names.
const maxNamed = 5

// describeFaults sets a condition for each kind of fault, and removes it when the fault is
// known to be over.
func (w *writer) describeFaults(ctx context.Context, c *v1alpha1.KafkaCluster) {
	if w.MissingData != nil {
		topics, known := w.MissingData()
		message := ""
		if len(topics) > 0 {
			message = fmt.Sprintf("the volume lacks the data of the topics %s, so they are not created automatically; "+
				"check that the right volume is mounted", abridged(topics, ", "))
		}
		setFault(c, v1alpha1.ConditionDataMissing, message, known)
	}
	if w.Problems == nil {
		return
	}
	problems, complete := w.Problems(ctx)
	var full, damaged, pending []string
	for _, p := range problems {
		if p.Kind == declare.VolumeFull {
			full = append(full, p.Message)
		} else if p.Kind == declare.PartitionDamaged && p.Topic == declare.CoordinatorTopic {
			damaged = append(damaged, p.Message)
		} else if p.Kind == declare.RevocationPending {
			pending = append(pending, p.Message)
		}
	}
	setFault(c, v1alpha1.ConditionVolumeFull, abridged(full, " | "), complete)
	setFault(c, v1alpha1.ConditionCoordinatorDamaged, abridged(damaged, " | "), complete)
	setFault(c, v1alpha1.ConditionRevocationPending, abridged(pending, " | "), complete)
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

// announceFaults writes an event for each fault that is new in the stored status, or has changed.
func (w *writer) announceFaults(ctx context.Context, before, stored *v1alpha1.KafkaCluster) {
	for _, c := range stored.Status.Conditions {
		old := meta.FindStatusCondition(before.Status.Conditions, c.Type)
		isFault := c.Type == v1alpha1.ConditionRevocationPending || slices.Contains(v1alpha1.FaultConditions(), c.Type)
		if !isFault || old != nil && old.Message == c.Message {
			continue
		}
		if err := event.Write(ctx, w.Client, "KafkaCluster", stored, corev1.EventTypeWarning, c.Reason, c.Message); err != nil {
			w.Logger.Debug().Err(err).Msg("cannot write an event")
		}
	}
}
