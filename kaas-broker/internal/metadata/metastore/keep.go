package metastore

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// The time that is left to soft-deleted topics is stored in steps between these two.
	minCountdownStep, maxCountdownStep = 5 * time.Second, 10 * time.Minute
	// fullInterval is how often a volume with soft-deleted topics on it is asked whether it is
	// full.
	fullInterval = 10 * time.Second
)

// Keep takes a topic out of service, as if it were deleted, and keeps its data for a while, in
// which Restore brings it back. The time counts while a controller runs: a cluster that was off for
// a week has lost nothing. Errors are ErrUnknownTopic, or an error of the assignment store.
//
// The change is one write of the assignment, and a repeated call keeps the time of the first. The
// name is free at once: the directories of a namesake carry another id, and epochs above those of
// the soft-deleted topic.
func (s *Store) Keep(ctx context.Context, id uuid.UUID, keepFor time.Duration) error {
	var refused error
	err := s.change(ctx, func(draft *assignment.Draft) error {
		refused = nil
		row, found := draft.Topic(id)
		switch {
		case found && row.State == assignment.SoftDeleted:
			return nil
		case !found || row.State != assignment.Live:
			refused = ErrUnknownTopic
			return nil
		}
		draft.Put(softDeleted(row, keepFor))
		return nil
	})
	if err != nil {
		return err
	}
	s.notify()
	s.awaitApplied(ctx)
	return refused
}

func softDeleted(row *assignment.Topic, keepFor time.Duration) *assignment.Topic {
	next := row.Clone()
	next.State, next.KeepFor, next.Declared = assignment.SoftDeleted, keepFor, nil
	next.Guard, next.PausedBeforeDeletion = assignment.Guard{}, topicconfig.IsCleanupPaused(row.Config)
	if keepFor <= 0 {
		next.State = assignment.Deleting
	}
	return next
}

// expires reports whether a topic is soft-deleted and its time runs. A repair stops that time by
// pausing the cleanup of a deleted topic, because the deletion itself may be outdated.
func expires(t *assignment.Topic) bool {
	return t.State == assignment.SoftDeleted && (t.PausedBeforeDeletion || !topicconfig.IsCleanupPaused(t.Config))
}

// isPurgeable reports whether a topic may be purged before its time, to make room. A tiered topic may
// not: its few local files would take all of its remote records with them.
func isPurgeable(t *assignment.Topic) bool { return expires(t) && !topicconfig.Tiered(t.Config) }

// firstToGo returns the soft-deleted topic with the least time left on a volume that is full, so
// that deleting topics does free space. Topics are purged one at a time, because one may free
// enough space. It returns nil when none has to go.
//
// The volume must have been full for fullInterval, and again after each purge. It may be full only
// briefly, as before a retention check, and a file server may report freed space late.
func (s *Store) firstToGo(ctx context.Context, a *assignment.Assignment, now time.Time) *assignment.Topic {
	for _, name := range s.memberNames() {
		first := s.firstOn(a, name)
		since, wasFull := s.fullSince[name]
		switch {
		case first == nil || !s.isFull(ctx, name):
			delete(s.fullSince, name)
		case !wasFull:
			s.fullSince[name] = now
		case now.Sub(since) >= fullInterval:
			clear(s.fullSince)
			return first
		}
	}
	return nil
}

// firstOn is the soft-deleted topic with the least time left of those on a volume. It is nil when
// there is none, or when space is about to be freed.
func (s *Store) firstOn(a *assignment.Assignment, volume string) *assignment.Topic {
	var first *assignment.Topic
	for _, t := range a.NotLive() {
		softDeleted := isPurgeable(t) && (first == nil || t.KeepFor < first.KeepFor)
		going := t.State == assignment.Deleting && t.Cleared.IsZero()
		if !softDeleted && !going || !slices.Contains(volumesOf(t), volume) {
			continue
		}
		if softDeleted {
			first = t
		} else if left, tried := s.left.Load(t.ID); !tried || slices.Contains(left.([]string), volume) {
			return nil
		}
	}
	return first
}

// isFull measures again: the last result may predate a deletion, and a broker does not monitor a
// volume on which it leads no partition.
func (s *Store) isFull(ctx context.Context, volume string) bool {
	full := false
	err := onVolume(ctx, s.options.Volumes, volume, func(v *storage.Volume) error {
		err := v.Refresh()
		full = v.Full()
		return err
	})
	return err == nil && full
}

// countdown is the KeepFor of a topic's row, and the time since which this controller counts it down.
type countdown struct {
	keepFor time.Duration
	since   time.Time
}

// countdownOf begins a new countdown for a row that has changed.
func (s *Store) countdownOf(t *assignment.Topic, now time.Time) countdown {
	if all := s.countdowns.Load(); all != nil && expires(t) {
		if c, known := (*all)[t.ID]; known && c.keepFor == t.KeepFor {
			return c
		}
	}
	return countdown{t.KeepFor, now}
}

// timeLeft includes the time that is not stored yet.
func (c countdown) timeLeft(now time.Time) time.Duration {
	return max(c.keepFor-max(now.Sub(c.since), 0), 0)
}

// step is how much time may pass before it is stored, which is what a restart loses. It is short
// near the end, and in a controller's first minutes, so that frequent restarts stop no countdown.
func (c countdown) step(termStart time.Time) time.Duration {
	step := min(c.keepFor/10, c.since.Sub(termStart), maxCountdownStep)
	return min(max(step, minCountdownStep), c.keepFor)
}

// expireSoftDeleted takes the time that has passed from that of the soft-deleted topics, and
// deletes those that have none left. It returns when it is to be called again.
func (s *Store) expireSoftDeleted(ctx context.Context, a *assignment.Assignment, now time.Time) time.Duration {
	next, due := clearedAge, false
	countdowns := make(map[uuid.UUID]countdown)
	for _, t := range a.NotLive() {
		if !expires(t) {
			continue
		}
		c := s.countdownOf(t, now)
		countdowns[t.ID] = c
		wait := c.step(s.began) - now.Sub(c.since)
		due = due || wait <= 0
		next = min(next, fullInterval, max(wait, time.Second))
	}
	s.countdowns.Store(&countdowns)
	// A team's own topics go first: that may be enough for a full volume too.
	next = min(next, s.observeLimits(a, now))
	early, why := s.firstOverLimit(a, now), "a team is at its limit"
	if early == nil {
		early, why = s.firstToGo(ctx, a, now), "a volume is full"
	}
	if early != nil {
		s.options.Logger.Warn().Str("topic", early.Name).Stringer("id", early.ID).Dur("left", early.KeepFor).
			Msg(why + ": the records of a deleted topic go before their time")
	}
	if !due && early == nil {
		return next
	}
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		for id, c := range countdowns {
			t, found := draft.Topic(id)
			if !found || t.State != assignment.SoftDeleted {
				continue
			}
			row := t.Clone()
			row.KeepFor -= now.Sub(c.since)
			if _, returning := s.builders.active.Load(id); returning { // it may wait for its consumers
				row.KeepFor = max(row.KeepFor, time.Second)
			}
			if row.KeepFor <= 0 || early != nil && id == early.ID {
				row.State, row.KeepFor = assignment.Deleting, 0
			}
			draft.Put(row)
		}
		return nil
	})
	if err != nil {
		return next // the next call, or the next controller, counts again
	}
	stored := make(map[uuid.UUID]countdown, len(countdowns))
	for id, c := range countdowns {
		stored[id] = countdown{c.timeLeft(now), now}
	}
	s.countdowns.Store(&stored)
	s.notify()
	return next
}
