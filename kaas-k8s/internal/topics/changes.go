package topics

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// watchTopics puts topics into the queue that have changed in the cluster. Assignments share the
// topics that are the same in both, so that comparing pointers is enough.
func (r *reconciler) watchTopics(ctx context.Context) {
	select {
	case <-r.view.complete: // until then, every topic would seem to have lost its resource
	case <-ctx.Done():
		return
	}
	changed := make(chan struct{}, 1)
	defer r.term.Watch(changed)()
	seen := assignment.Empty()
	for {
		now := r.term.Assignment()
		for _, t := range r.ownTopics(now) {
			if before, found := seen.Topic(t.ID); !found || before != t {
				r.queue.Add(t.Name)
			}
		}
		for _, t := range r.ownTopics(seen) {
			if _, found := now.Topic(t.ID); !found {
				r.queue.Add(t.Name)
			}
		}
		seen = now
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
