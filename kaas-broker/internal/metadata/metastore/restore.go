package metastore

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// RestoreTopic is Restore for a client's request: the topic must have this name, and one that is in
// service gives ErrTopicExists. With validateOnly nothing changes.
//
// Atomic? Yes, one write of the assignment. Repeatable? Yes: the topic records the request, as a
// created one does. One writer? The ledger. Names again? The name must be free.
func (s *Store) RestoreTopic(ctx context.Context, name string, id uuid.UUID, validateOnly bool) Outcome {
	var outcome Outcome
	request := requestOf(ctx)
	err := s.change(ctx, func(draft *assignment.Draft) error {
		outcome = Outcome{}
		switch row, found := draft.Topic(id); {
		case !found || row.Name != name:
			outcome.Err = ErrUnknownTopic
		case row.State == assignment.Live && (request == "" || row.Request != request):
			outcome.Err = ErrTopicExists
		case row.State == assignment.Live: // by an earlier attempt of this request
		case validateOnly:
			if outcome.Err = s.checkRestore(draft, row); outcome.Err == nil {
				outcome.Topic = s.preview(row.Name, int32(len(row.Partitions)), row.Config)
			}
		default:
			if row, outcome.Err = s.restored(draft, id); outcome.Err == nil {
				row = row.Clone()
				row.Request = request
				draft.Put(row)
			}
		}
		return nil
	})
	if err != nil {
		return Outcome{Err: err}
	}
	if outcome.Err != nil || outcome.Topic != nil {
		return outcome
	}
	s.notify()
	s.awaitLeaders(ctx, []uuid.UUID{id})
	return s.shown(ctx, []Outcome{{}}, []uuid.UUID{id})[0]
}

// checkRestore says why a topic cannot return to service.
func (s *Store) checkRestore(draft *assignment.Draft, row *assignment.Topic) error {
	if row.State != assignment.Kept {
		return ErrUnknownTopic
	}
	checks := s.checksOf(draft)
	if err := checks.name(row.Name); err != nil {
		return err
	}
	return checks.partitionLimit(row.Name, int32(len(row.Partitions)))
}

// RestoreTopic is that of the store, or ErrNoController.
func (a *Access) RestoreTopic(ctx context.Context, name string, id uuid.UUID, validateOnly bool) Outcome {
	s, err := a.await(ctx)
	if err != nil {
		return Outcome{Err: err}
	}
	return s.RestoreTopic(ctx, name, id, validateOnly)
}

// SoftDeleted is that of the store. known is false without one.
func (a *Access) SoftDeleted() (topics []adminapi.DeletedTopic, known bool) {
	a.mutex.Lock()
	s := a.store
	a.mutex.Unlock()
	if s == nil {
		return nil, false
	}
	return s.SoftDeleted()
}

// SoftDeleted lists the topics that can be restored, by name. known is always true.
func (s *Store) SoftDeleted() (topics []adminapi.DeletedTopic, known bool) {
	topics = []adminapi.DeletedTopic{}
	now := time.Now()
	for _, t := range s.options.Ledger.Current().Topics() {
		if t.State == assignment.Kept {
			left := s.countdownOf(t, now).timeLeft(now).Round(time.Second)
			topics = append(topics, adminapi.DeletedTopic{
				Name: t.Name, ID: t.ID, Partitions: len(t.Partitions), SecondsLeft: int64(left.Seconds()), Paused: !expires(t),
			})
		}
	}
	slices.SortFunc(topics, func(a, b adminapi.DeletedTopic) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.SecondsLeft, b.SecondsLeft))
	})
	return topics, true
}
