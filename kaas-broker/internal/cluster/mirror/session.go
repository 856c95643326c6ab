package mirror

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	topicsInterval  = 30 * time.Second
	offsetsInterval = 5 * time.Second
	// pollInterval is for the leaders' progress, and for promotions.
	pollInterval = time.Second

	firstBackoff = 500 * time.Millisecond
	maxBackoff   = 10 * time.Second
)

// task is a periodic job of a session.
type task int

const (
	topicsTask task = iota
	offsetsTask
	promotionsTask
	taskCount
)

// scope is the part of a definition that says what is read from which source.
type scope struct {
	properties, clusterID         string
	topics, excludeTopics, groups string
	paused, followACLs            bool
}

func scopeOf(d policy.Mirror) scope {
	return scope{d.Source, d.ClusterID, d.Topics, d.ExcludeTopics, d.Groups, d.Paused, d.Access.Follow}
}

// session is the background work of a mirror under one scope.
type session struct {
	*mirror

	scope  scope
	stop   context.CancelFunc
	remote *remote
	quiet  map[uuid.UUID]quietPeriod // only the promotions task uses it
	// copiedAt is the time of the last listing that was copied. It is used within commit.
	copiedAt time.Time
	// lettersReadAt is when each share group's settings were read. Only the offsets task uses it.
	lettersReadAt map[string]time.Time
}

func (s *session) isCurrent() bool { return !s.deleted.Load() && scopeOf(s.definition()) == s.scope }

// record changes the observations, unless another session has taken over.
func (s *session) record(change func(*observations)) {
	s.observe(func(o *observations) {
		if s.isCurrent() {
			change(o)
		}
	})
}

// commit runs a change that rests on what this session has read.
func (s *session) commit(ctx context.Context, change func() error) error {
	return s.exclusively(ctx, func() error {
		if !s.isCurrent() {
			return errSuperseded
		}
		return change()
	})
}

func (s *session) run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	s.record(func(o *observations) {
		clear(o.errors[:])
		o.access = accessState{}
	})
	work.Go(func() { s.followLeaders(ctx) })
	if s.scope.paused {
		return
	}
	var err error
	s.remote, err = connect(ctx, s.Dialer, s.scope)
	if err != nil {
		s.noteError(topicsTask, err)
		return
	}
	work.Go(func() { s.repeat(ctx, promotionsTask, pollInterval, s.wakePromotions, s.advancePromotions) })
	if s.scope.followACLs {
		work.Go(func() { s.followAccess(ctx) })
	}
	startOffsets := sync.OnceFunc(func() {
		work.Go(func() { s.repeat(ctx, offsetsTask, offsetsInterval, nil, s.copyOffsets) })
	})
	s.repeat(ctx, topicsTask, topicsInterval, s.wakeTopics, func(ctx context.Context) error {
		defer startOffsets() // offsets need their topics
		return s.copyTopics(ctx)
	})
	s.remote.close()
}

// repeat runs a task until ctx ends, with a backoff after errors.
func (s *session) repeat(ctx context.Context, t task, interval time.Duration, wake signal, run func(context.Context) error) {
	backoff := retry.Backoff{Initial: firstBackoff, Max: maxBackoff}
	for ctx.Err() == nil {
		err := run(ctx)
		if ctx.Err() == nil {
			s.noteError(t, err)
		}
		if err != nil {
			wake.wait(ctx, backoff.Next())
			continue
		}
		backoff.Reset()
		wake.wait(ctx, interval)
	}
}

// noteError logs only the beginning and the end of an outage.
func (s *session) noteError(t task, err error) {
	var before, after error
	s.record(func(o *observations) {
		before = cmp.Or(o.errors[:]...)
		o.errors[t] = err
		after = cmp.Or(o.errors[:]...)
		if before == nil {
			o.failingSince = time.Now()
		}
	})
	if before == nil && after != nil {
		s.log.Warn().Err(after).Msg("a mirror cannot follow its source, and keeps trying")
	} else if before != nil && after == nil {
		s.log.Info().Msg("a mirror follows its source again")
	}
}

// signal wakes one goroutine. A nil signal never does.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) send() {
	select {
	case s <- struct{}{}:
	default:
	}
}

func (s signal) wait(ctx context.Context, timeout time.Duration) {
	select {
	case <-s:
	case <-time.After(timeout):
	case <-ctx.Done():
	}
}
