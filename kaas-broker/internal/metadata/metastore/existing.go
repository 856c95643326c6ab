package metastore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// unfinishedTimeout is how long a creation waits for an earlier one of the same name.
const unfinishedTimeout = 5 * time.Second

// confirmExisting lets ErrTopicExists stand only for topics that are finished. An earlier creation
// may be stuck, for example on a full volume, and clients can neither see nor delete its topic.
func (s *Store) confirmExisting(ctx context.Context, topics []NewTopic, all []Outcome) {
	ctx, cancel := context.WithTimeout(ctx, unfinishedTimeout)
	defer cancel()
	for i, n := range topics {
		if errors.Is(all[i].Err, ErrTopicExists) && !s.awaitFinished(ctx, n.Name) {
			all[i].Err = fmt.Errorf("%w: an earlier creation of %s is not finished", assignment.ErrUncertain, n.Name)
		}
	}
}

// awaitFinished reports whether the topic of this name has left the state "making" before ctx ends.
func (s *Store) awaitFinished(ctx context.Context, name string) bool {
	changed := make(chan struct{}, 1)
	defer s.options.Assignments.Watch(changed)()
	for {
		if row, found := s.options.Assignments.Current().Named(name); !found || row.State != assignment.Making {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}
