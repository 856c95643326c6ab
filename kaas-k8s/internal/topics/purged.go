package topics

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const reasonPurged reason = "TopicPurged"

// watchPurges writes an event for each soft-deleted topic that can no longer be restored.
func (r *reconciler) watchPurges(ctx context.Context) {
	changed := make(chan struct{}, 1)
	defer r.term.Watch(changed)()
	// Writing an event must not make this loop miss a topic's short time as a soft-deleted one.
	purged, written := make(chan *assignment.Topic, maxPendingPurges), make(chan struct{})
	go func() {
		defer close(written)
		for t := range purged {
			r.reportPurged(ctx, t)
		}
	}()
	defer func() { close(purged); <-written }()
	for seen := r.term.Assignment(); ; {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
		now := r.term.Assignment()
		for _, t := range r.ownTopics(seen) {
			if t.State != assignment.SoftDeleted {
				continue
			}
			if row, found := now.Topic(t.ID); !found || row.State == assignment.Deleting {
				purged <- t
			}
		}
		seen = now
	}
}

// maxPendingPurges is how many events wait for the API server before watchPurges does.
const maxPendingPurges = 256

// reportPurged takes the topic's last row as a soft-deleted one. That of an expired topic has only
// seconds left.
func (r *reconciler) reportPurged(ctx context.Context, t *assignment.Topic) {
	kind, when := corev1.EventTypeNormal, "at the end of its time"
	if t.KeepFor >= time.Minute {
		kind, when = corev1.EventTypeWarning, fmt.Sprintf("about %s early. That happens at a team's limit "+
			"(maxBytes or maxPartitions), on a full volume, or at an administrator's request", t.KeepFor.Round(time.Minute))
	}
	name := objectName(t.Name, "", func(string) bool { return true })
	gone := &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: r.options.Namespace}}
	r.tell(ctx, gone, kind, reasonPurged, fmt.Sprintf("the soft-deleted topic %s (%s) was purged %s.", t.Name, t.ID, when))
}
