package metastore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// restoreAttempts bounds the races with clients that create or delete the name.
	restoreAttempts = 3
	// raiseTimeout bounds raiseEpochs.
	raiseTimeout = 10 * time.Second
	// restoreGracePeriod covers the wait for evicted members, an election and the client's retry.
	restoreGracePeriod = time.Minute
)

// Restore brings a soft-deleted topic back into service for its declarer, and can be repeated. It
// pauses the topic's cleanup, and replaces a namesake that never had a record. Errors are
// ErrUnknownTopic when there is no data of that id any more, ErrTopicExists and ErrCollision when
// another topic keeps its name, ErrPartitionLimit, or an error of the assignment store.
func (s *Store) Restore(ctx context.Context, id uuid.UUID) (*assignment.Topic, error) {
	defer s.builders.enter(id)()
	row, err := s.row(id)
	if err == nil && row.State != assignment.Live {
		err = s.restore(ctx, row, true)
	}
	if err != nil {
		return nil, err
	}
	return s.row(id)
}

// RestoreTopic is Restore for a client's request: the topic must have this name, and one that
// another request has put in service gives ErrTopicExists. With validateOnly nothing changes.
func (s *Store) RestoreTopic(ctx context.Context, name string, id uuid.UUID, validateOnly bool) Outcome {
	defer s.builders.enter(id)()
	stored, err := s.options.Assignments.Change(ctx, func(*assignment.Draft) error { return nil }) // awaits an earlier attempt's write
	if err != nil {
		return Outcome{Err: err}
	}
	switch row, found := stored.Topic(id); {
	case !found || row.Name != name:
		err = ErrUnknownTopic
	case row.State == assignment.Live && (row.Request == "" || row.Request != requestOf(ctx)):
		err = ErrTopicExists
	case row.State == assignment.Live: // by an earlier attempt of this request
	case validateOnly:
		if _, err = s.planRestore(ctx, row); err == nil {
			return Outcome{Topic: s.preview(row.Name, int32(len(row.Partitions)), topicconfig.WithCleanupPaused(row.Config))}
		}
	default:
		err = s.restore(ctx, row, false)
	}
	if err != nil {
		return Outcome{Err: err}
	}
	s.awaitLeaders(ctx, []uuid.UUID{id})
	return s.shown(ctx, []Outcome{{}}, []uuid.UUID{id})[0]
}

// restore expects that the caller has entered builders, so that no other one puts the topic in
// service.
func (s *Store) restore(ctx context.Context, row *assignment.Topic, undeclared bool) error {
	for range restoreAttempts {
		r, err := s.planRestore(ctx, row)
		if err != nil {
			return err
		}
		r.undeclared = undeclared
		if r.evict {
			if err := s.postponeExpiry(ctx, row.ID); err != nil {
				return err
			}
			if err := s.raiseEpochs(ctx, row, r.namesake); err != nil { // a damaged topic must return to be repaired
				s.options.Logger.Warn().Err(err).Str("topic", row.Name).Msg("leader epochs may be below those of its namesake; restart clients that stall")
			}
		}
		if err := s.putInService(ctx, r); !errors.Is(err, errNameChanged) {
			s.floored.Delete(row.ID) // its epochs grow again
			return err
		}
	}
	return fmt.Errorf("%w: %w", ErrTopicExists, errNameChanged)
}

func (s *Store) planRestore(ctx context.Context, row *assignment.Topic) (r returning, err error) {
	if row.State != assignment.SoftDeleted {
		return r, ErrUnknownTopic
	}
	a, request := s.awaitNamesake(ctx, row.Name), requestOf(ctx)
	r = returning{
		name: row.Name, id: row.ID,
		evict: slices.ContainsFunc(a.Topics(), func(t *assignment.Topic) bool { return t.Name == row.Name && t.ID != row.ID }),
		row:   func(draft *assignment.Draft) (*assignment.Topic, error) { return s.restored(draft, row.ID, request) },
	}
	r.namesake, err = s.emptyNamesake(ctx, a, row.Name, row.ID)
	if err == nil {
		a.Edit(func(draft *assignment.Draft) {
			deleteNamesake(draft, r.namesake)
			err = s.checkRestore(draft, row)
		})
	}
	return r, err
}

// postponeExpiry keeps a soft-deleted topic long enough to repeat an interrupted restore.
//
// It only sets a minimum, in one write of the assignment, so it can be repeated.
func (s *Store) postponeExpiry(ctx context.Context, id uuid.UUID) error {
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		row, found := draft.Topic(id)
		if !found || row.State != assignment.SoftDeleted {
			return ErrUnknownTopic
		}
		if row.KeepFor < restoreGracePeriod {
			next := row.Clone()
			next.KeepFor = restoreGracePeriod
			draft.Put(next)
		}
		return nil
	})
	return err
}

// raiseEpochs lifts the leader epochs of a soft-deleted topic above those of its namesakes.
func (s *Store) raiseEpochs(ctx context.Context, row, namesake *assignment.Topic) error {
	if s.options.Returns == nil || row.Mirror.Follows() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, raiseTimeout)
	defer cancel()
	epoch, err := s.epochAbove(ctx, row.Name, namesake)
	if err = cmp.Or(err, s.abandon(ctx, row.ID)); err != nil {
		return err
	}
	errs := make([]error, len(row.Partitions))
	inTurns(len(errs), func(i int) {
		errs[i] = ctx.Err()
		if errs[i] == nil {
			_, errs[i] = s.options.Returns.Fence(ctx, row, int32(i), epoch)
		}
	})
	return cmp.Or(errs...)
}

func (s *Store) restored(draft *assignment.Draft, id uuid.UUID, request string) (*assignment.Topic, error) {
	row, found := draft.Topic(id)
	if !found {
		return nil, ErrUnknownTopic
	}
	if err := s.checkRestore(draft, row); err != nil {
		return nil, err
	}
	next := row.Clone()
	// The resource of a former declaration may be about to go, and must not take the topic with it.
	next.State, next.KeepFor, next.Declared = assignment.Live, 0, nil
	next.PausedBeforeDeletion, next.Request = false, request
	next.Config = topicconfig.WithCleanupPaused(row.Config)
	s.place(draft, next, 0)
	return next, nil
}

// checkRestore says why a topic cannot return to service.
func (s *Store) checkRestore(draft *assignment.Draft, row *assignment.Topic) error {
	if row.State != assignment.SoftDeleted {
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
	for _, t := range s.options.Assignments.Current().NotLive() {
		if t.State == assignment.SoftDeleted {
			c := s.countdownOf(t, now)
			left := c.timeLeft(now).Round(time.Second)
			topics = append(topics, adminapi.DeletedTopic{
				Name: t.Name, ID: t.ID, Partitions: len(t.Partitions), SecondsLeft: int64(left.Seconds()), Paused: !expires(t),
				Expires: c.since.Add(c.keepFor),
			})
		}
	}
	slices.SortFunc(topics, func(a, b adminapi.DeletedTopic) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.SecondsLeft, b.SecondsLeft))
	})
	return topics, true
}
