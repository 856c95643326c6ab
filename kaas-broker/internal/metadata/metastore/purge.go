package metastore

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const firstPurgeBackoff, lastPurgeBackoff = time.Minute, time.Hour

// PurgeDelay keeps the objects of a deleted topic, because backups may refer to them. The row stays
// as long, without its name or files.
type PurgeDelay struct {
	// Duration counts from the removal of the directories. If it is nil or returns 0, the other fields
	// are not used.
	Duration func() time.Duration
	// HasObjects lists the store.
	HasObjects func(ctx context.Context, topic string, id uuid.UUID) (bool, error)
	// Earlier and Later compare a time with a volume's clock, so that one wrong clock cannot shorten
	// the delay.
	Earlier, Later func(time.Time) time.Time
}

func (d PurgeDelay) current() time.Duration {
	if d.Duration == nil {
		return 0
	}
	return d.Duration()
}

// purges are the calls of Options.Purge. They have a goroutine of their own, so that an outage of
// the store delays no other work on topics.
type purges struct {
	wake   chan struct{} // capacity 1
	done   sync.Map      // topic ids
	spared sync.Map      // ids of the topics whose objects wait for the delay
}

// clearedAt is the value for Topic.Cleared, from which the delay counts.
func (s *Store) clearedAt() time.Time {
	if delay := s.options.PurgeDelay; delay.current() > 0 {
		return delay.Later(time.Now())
	}
	return time.Now()
}

// untilPurge is positive while there is nothing to do for a cleared topic. The first wait is for
// late brokers, and nothing is lost if a wrong clock makes it longer or shorter.
func (s *Store) untilPurge(t *assignment.Topic, now time.Time) time.Duration {
	wait := t.Cleared.Add(cmp.Or(s.options.ClearedAge, clearedAge)).Sub(now)
	if _, spared := s.purges.spared.Load(t.ID); spared {
		wait = max(wait, s.delayLeft(t))
	}
	return wait
}

func (s *Store) delayLeft(t *assignment.Topic) time.Duration {
	delay := s.options.PurgeDelay
	duration := delay.current()
	if duration <= 0 {
		return 0
	}
	return t.Cleared.Add(duration).Sub(delay.Earlier(time.Now()))
}

// ensurePurged reports whether a topic's objects are gone, and otherwise has them deleted.
func (s *Store) ensurePurged(t *assignment.Topic) bool {
	if _, done := s.purges.done.Load(t.ID); done || s.options.Purge == nil {
		return true
	}
	select {
	case s.purges.wake <- struct{}{}:
	default:
	}
	return false
}

func (s *Store) runPurges(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.purges.wake:
		}
		for failures := 1; !s.purgeDue(ctx); failures++ {
			if retry.Sleep(ctx, retry.Delay(firstPurgeBackoff, lastPurgeBackoff, failures)) != nil {
				return
			}
		}
	}
}

// purgeDue reports whether all topics that are due have been purged or spared.
func (s *Store) purgeDue(ctx context.Context) bool {
	defer s.notify()
	complete := true
	for _, t := range s.options.Assignments.Current().NotLive() {
		due := t.State == assignment.Deleting && !t.Cleared.IsZero() && s.untilPurge(t, time.Now()) <= 0
		if _, done := s.purges.done.Load(t.ID); done || !due {
			continue
		}
		switch err := s.purge(ctx, t); {
		case ctx.Err() != nil:
			return false
		case err != nil && complete:
			complete = false
			s.options.Logger.Warn().Err(err).Str("topic", t.Name).Msg("a deleted topic cannot be removed from remote storage yet")
		}
	}
	return complete
}

// purge deletes a topic's objects, unless the delay spares them.
func (s *Store) purge(ctx context.Context, t *assignment.Topic) (err error) {
	spared := false
	if s.delayLeft(t) > 0 {
		spared, err = s.options.PurgeDelay.HasObjects(ctx, t.Name, t.ID)
	} else {
		err = s.options.Purge(ctx, t.Name, t.ID)
	}
	switch {
	case err != nil:
	case spared:
		s.purges.spared.Store(t.ID, true)
	default:
		s.purges.done.Store(t.ID, true)
	}
	return err
}
