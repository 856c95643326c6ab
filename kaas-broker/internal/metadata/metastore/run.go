package metastore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// The time between two attempts at what failed for a topic doubles from first to last.
	initialRetryBackoff, maxRetryBackoff = time.Second, 30 * time.Second
	// orphanAge is how long a topic may be "making" before Run finishes it: the request that began
	// it has given up, or died with an earlier controller.
	orphanAge = 10 * time.Second
	// clearedAge is how long the row of a deleted topic stays when nothing else is left of it.
	clearedAge = time.Hour
	// clearings is how many deleted topics are purged side by side.
	clearings = 16
)

// chore is something that Run does for a topic in one of its states.
type chore struct {
	topic uuid.UUID
	state assignment.TopicState
}

// attempt is when a chore is done next, and how often it has been tried.
type attempt struct {
	at    time.Time
	tries int
}

// Run finishes what requests have begun: it completes topics that are "making", removes what is
// left of deleted ones, and writes the configuration of topics into their directories, for people
// and tools. It returns nil when ctx ends, and why the assignment store has ended when it has.
func (s *Store) Run(ctx context.Context) error {
	s.adopt()
	var resuming sync.WaitGroup
	defer resuming.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	resuming.Go(func() { s.resumeInterrupted(ctx) })
	resuming.Go(func() { s.runPurges(ctx) })
	resuming.Go(func() { // the first pass skips the volumes that are still opening
		s.options.Volumes.AwaitOpening(ctx)
		s.notify()
	})
	if s.options.Requests != nil {
		resuming.Go(func() { s.followRequests(ctx) })
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.options.Assignments.Done():
			return s.options.Assignments.Err()
		case <-s.wake:
		case <-timer.C:
		}
		timer.Reset(s.pass(ctx))
	}
}

// adopt makes the topics that an earlier controller has left as "making" due at once.
func (s *Store) adopt() {
	for _, t := range s.options.Assignments.Current().NotLive() {
		if t.State == assignment.Making {
			s.retryAt[chore{t.ID, t.State}] = attempt{}
		}
	}
}

// pass does what is due, and returns the time until something else is.
func (s *Store) pass(ctx context.Context) time.Duration {
	// Nothing wakes Run when a partition has moved, or a volume is back.
	now, next := time.Now(), maxRetryBackoff
	due := func(t *assignment.Topic, first time.Duration) bool {
		todo := chore{t.ID, t.State}
		a, known := s.retryAt[todo]
		if !known {
			a = attempt{at: now.Add(first)}
			s.retryAt[todo] = a
		}
		if a.at.After(now) {
			next = min(next, a.at.Sub(now))
			return false
		}
		delay := retry.Delay(initialRetryBackoff, maxRetryBackoff, a.tries+1)
		s.retryAt[todo] = attempt{now.Add(delay), a.tries + 1}
		next = min(next, delay)
		return true
	}
	var orphans, deleted, cleared, restored []*assignment.Topic
	a := s.options.Assignments.Current()
	for _, t := range a.Mirrored() {
		if s.outlivesMirror(t) && due(t, 0) {
			restored = append(restored, t)
		}
	}
	for _, t := range a.NotLive() {
		switch {
		case t.State == assignment.Making && due(t, orphanAge):
			orphans = append(orphans, t)
		case t.State == assignment.Deleting && t.Cleared.IsZero() && due(t, 0):
			deleted = append(deleted, t)
		case t.State == assignment.Deleting && !t.Cleared.IsZero():
			if wait := s.untilPurge(t, now); wait > 0 {
				next = min(next, wait)
			} else if s.ensurePurged(t) && t.Declared == nil { // a declaration that is still there must not make the topic anew
				cleared = append(cleared, t)
			}
		}
	}
	next = min(next, s.expireSoftDeleted(ctx, a, now))
	s.finishMaking(ctx, orphans)
	s.clear(ctx, deleted)
	s.forgetRows(ctx, cleared)
	s.unlinkRestored(ctx, restored)
	s.writeConfigs(ctx, a)
	a = s.options.Assignments.Current()
	over := func(c chore) bool {
		t, still := a.Topic(c.topic)
		return !still || t.State != c.state || !t.Cleared.IsZero()
	}
	maps.DeleteFunc(s.retryAt, func(c chore, _ attempt) bool { return over(c) })
	maps.DeleteFunc(s.troubles, func(c chore, _ Problem) bool { return over(c) })
	s.problems.replace(s.options.Logger, s.troubles)
	return max(next, time.Millisecond)
}

// note records what became of a chore, for Problems.
func (s *Store) note(ctx context.Context, t *assignment.Topic, trouble string, err error) {
	todo := chore{t.ID, t.State}
	switch {
	case err == nil:
		delete(s.troubles, todo)
	case ctx.Err() == nil:
		s.troubles[todo] = Problem{t.Name, trouble + ": " + err.Error()}
	}
}

func (s *Store) finishMaking(ctx context.Context, making []*assignment.Topic) {
	var orphans []*assignment.Topic
	for _, t := range making {
		if leave := s.builders.tryEnter(t.ID); leave != nil {
			defer leave()
			orphans = append(orphans, t)
		}
	}
	if len(orphans) == 0 {
		return
	}
	// A topic with a move has been served, so it is the namesake of an interrupted replacement.
	failed := s.makeDirectories(ctx, slices.DeleteFunc(slices.Clone(orphans), func(t *assignment.Topic) bool {
		return slices.ContainsFunc(t.Partitions, func(p assignment.Partition) bool { return p.Copy != 0 || p.Target != "" })
	}))
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		for _, t := range orphans {
			if now, still := draft.Topic(t.ID); still && now.State == assignment.Making && failed[t.ID] == nil {
				next := now.Clone()
				next.State = assignment.Live
				draft.Put(next)
			}
		}
		return nil
	})
	for _, t := range orphans {
		s.note(ctx, t, "topic is not finished yet", cmp.Or(failed[t.ID], err))
	}
}

// clear removes what is left of deleted topics, some at a time, and records what is gone.
func (s *Store) clear(ctx context.Context, deleted []*assignment.Topic) {
	if len(deleted) == 0 {
		return
	}
	errs := make([]error, len(deleted))
	inTurns(len(deleted), func(i int) { errs[i] = s.clearTopic(ctx, deleted[i]) })
	for i, t := range deleted {
		s.note(ctx, t, "deleted topic cannot be removed yet", errs[i])
	}
	now := s.clearedAt()
	_, _ = s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error { // what fails is done again, which changes nothing
		for i, t := range deleted {
			if row, still := draft.Topic(t.ID); still && errs[i] == nil {
				next := row.Clone()
				next.Cleared, next.Partitions, next.Config, next.Mirror = now, nil, nil, assignment.Mirror{}
				draft.Put(next)
			}
		}
		return nil
	})
}

// inTurns calls do for 0 to n-1, some of them at a time.
func inTurns(n int, do func(i int)) {
	var group errgroup.Group
	group.SetLimit(clearings)
	for i := range n {
		group.Go(func() error {
			do(i)
			return nil
		})
	}
	_ = group.Wait()
}

// clearTopic removes the directories of a topic, then what else is kept of it. A volume that cannot
// be used delays only what lies there.
func (s *Store) clearTopic(ctx context.Context, t *assignment.Topic) error {
	if err := s.abandon(ctx, t.ID); err != nil {
		return err
	}
	err := s.clearDirectories(ctx, t)
	if _, done := s.forgotten.Load(t.ID); done || s.options.Forget == nil {
		return err
	}
	if forget := s.options.Forget(ctx, t.Name, t.ID); forget != nil {
		return errors.Join(err, fmt.Errorf("forget its offsets: %w", forget))
	}
	s.forgotten.Store(t.ID, true)
	return err
}

func (s *Store) abandon(ctx context.Context, id uuid.UUID) error {
	if s.options.Abandon != nil {
		if err := s.options.Abandon(ctx, id); err != nil {
			return fmt.Errorf("close its partitions: %w", err)
		}
	}
	return nil
}

// forgetRows forgets topics that were cleared at least an hour ago. A broker that was frozen when it
// moved a partition may have made a directory since, so they are purged once more. That needs all
// volumes: while one is offline, the rows stay, and the other volumes are not searched for them.
func (s *Store) forgetRows(ctx context.Context, cleared []*assignment.Topic) {
	offline := func(name string) bool { return !s.isOpen(name) }
	if len(cleared) == 0 || slices.ContainsFunc(s.memberNames(), offline) {
		return
	}
	errs := make([]error, len(cleared))
	inTurns(len(cleared), func(i int) {
		_, failed := s.destroy(ctx, cleared[i])
		errs[i] = errors.Join(failed...)
	})
	_, _ = s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		for i, t := range cleared {
			if errs[i] != nil {
				continue // the next pass tries again
			}
			draft.Remove(t.ID)
			s.floored.Delete(t.ID)
			s.fenced.Delete(t.ID)
			s.forgotten.Delete(t.ID)
			s.left.Delete(t.ID)
			s.purges.done.Delete(t.ID)
			s.purges.spared.Delete(t.ID)
		}
		return nil
	})
}
