package topics

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// reminder is how often events repeat which topics are soft-deleted, and under which ids. API
// servers drop events after an hour, and a controller may end before it has written one.
const reminder = 50 * time.Minute

// remindOfSoftDeleted writes these events as long as there are soft-deleted topics.
func (r *reconciler) remindOfSoftDeleted(ctx context.Context) {
	for {
		for _, t := range r.ownTopics(r.term.Assignment()) {
			if t.State == assignment.SoftDeleted && ctx.Err() == nil {
				name := objectName(t.Name, "", func(string) bool { return true })
				gone := &v1alpha1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: r.options.Namespace}}
				r.reportSoftDeleted(ctx, gone, t, t.KeepFor)
			}
		}
		if !resources.Sleep(ctx, reminder) {
			return
		}
	}
}

func (r *reconciler) reportSoftDeleted(ctx context.Context, o *v1alpha1.KafkaTopic, row *assignment.Topic, keepFor time.Duration) {
	r.tell(ctx, o, corev1.EventTypeNormal, reasonSoftDeleted, fmt.Sprintf("topic %s is soft-deleted, and its records%s are kept for %s. "+
		"To bring them back, annotate a KafkaTopic for %s with %s: %s",
		row.Name, r.sizeOf(ctx, row), keepFor.Round(time.Minute), row.Name, TopicIDAnnotation, row.ID))
}

// sizeOf tells in parentheses how much disk space a topic takes, or nothing when that cannot be
// found out.
func (r *reconciler) sizeOf(ctx context.Context, row *assignment.Topic) string {
	size, err := r.term.Size(ctx, row)
	if err != nil {
		r.options.Logger.Debug().Err(err).Msg("cannot determine the size of a topic")
		return ""
	}
	const mebibyte = 1 << 20
	if size < mebibyte {
		return " (less than 1 MiB)"
	}
	return fmt.Sprintf(" (%d MiB)", size/mebibyte)
}
