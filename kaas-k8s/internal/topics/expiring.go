package topics

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// conditionExpiring has a type of its own, so that no other warning hides it.
const conditionExpiring = string(decl.RecordsExpiring)

// expiryDrift is how far an estimate may move before it is shown. The cluster stores the time that
// is left every ten minutes, and each new text costs a write and an event.
const expiryDrift = 15 * time.Minute

// expiries are the announced ends of soft-deleted topics. The zero value is ready to use.
type expiries struct {
	byName sync.Map // of expiry
}

type expiry struct {
	id uuid.UUID
	at time.Time
}

// describe says how to get the records of the soft-deleted topic that expires first among the rows
// of a name, or nothing.
func (e *expiries) describe(topic string, rows []*assignment.Topic) string {
	var first *assignment.Topic
	count := 0
	for _, t := range rows {
		paused := !t.PausedBeforeDeletion && strings.EqualFold(strings.TrimSpace(t.Config[cleanupPaused]), "true")
		if t.State == assignment.SoftDeleted && !paused {
			if count++; first == nil || t.KeepFor < first.KeepFor {
				first = t
			}
		}
	}
	if first == nil {
		e.byName.Delete(topic)
		return ""
	}
	next := expiry{first.ID, time.Now().Add(first.KeepFor).UTC().Truncate(time.Minute)}
	stored, _ := e.byName.Load(topic)
	if known, _ := stored.(expiry); known.id == next.id && !next.at.Before(known.at) && next.at.Sub(known.at) < expiryDrift {
		next = known
	}
	e.byName.Store(topic, next)
	text := fmt.Sprintf("topic %s was deleted and created again, and its earlier records expire at %s. To get them back, run "+
		`"kaas topics restore --id %s -- %[1]s", or annotate this KafkaTopic with %[4]s: %[3]s`,
		topic, next.at.Format(time.RFC3339), first.ID, TopicIDAnnotation)
	if count > 1 {
		text += fmt.Sprintf(" (kaas topics list --deleted shows %d more)", count-1)
	}
	return text
}

// warnOfExpiry leaves out a mirrored topic, whose resync has replaced the records on purpose.
func warnOfExpiry(status *v1alpha1.KafkaTopicStatus, o *v1alpha1.KafkaTopic, s *situation) {
	if s.expiring == "" || s.live == nil || s.live.Mirror.Follows() {
		meta.RemoveStatusCondition(&status.Conditions, conditionExpiring)
	} else {
		setCondition(status, o, conditionExpiring, metav1.ConditionTrue, reason(conditionExpiring), s.expiring)
	}
}

// announceCondition writes an event if a condition is new in a resource's status.
func (r *reconciler) announceCondition(ctx context.Context, before, stored *v1alpha1.KafkaTopic, condition string) {
	if f := shownIn(stored, condition); f.text != "" && f != shownIn(before, condition) {
		r.tell(ctx, before, corev1.EventTypeWarning, f.why, f.text)
	}
}
