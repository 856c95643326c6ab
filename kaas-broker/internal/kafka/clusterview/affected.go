package clusterview

import (
	"iter"
	"slices"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// affected yields the topics whose leaders may differ between two assignments, as
// assignment.Assignment.Changes does. A change of the brokers affects every topic.
func affected(before, next *assignment.Assignment) iter.Seq2[*assignment.Topic, *assignment.Topic] {
	sameBrokers := slices.EqualFunc(before.Brokers, next.Brokers, func(a, b assignment.Broker) bool {
		return sameRole(a, b) && a.Rack == b.Rack
	})
	if sameBrokers {
		return next.Changes(before)
	}
	return func(yield func(was, is *assignment.Topic) bool) {
		for was, is := range next.Changes(before) {
			if is == nil && !yield(was, nil) {
				return
			}
		}
		for _, is := range next.Topics() {
			if was, _ := before.Topic(is.ID); !yield(was, is) {
				return
			}
		}
	}
}
