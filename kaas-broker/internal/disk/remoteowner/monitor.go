package remoteowner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// State says whether a broker may write to the store, or why not. Reads work in every state.
type State string

// The states, as /healthz shows them.
const (
	OK          State = "ok"
	Waiting     State = "waiting" // for the first token since the broker's start
	Unreachable State = "unreachable"
	NotOwner    State = "not_owner"
	Empty       State = "empty" // the store has no token: it is unused, or the URL is wrong
)

var (
	errNotOwner = errors.New("remote storage belongs to another copy of this cluster's volume: " +
		"if that copy is gone for good, stop the brokers and run kaas repair-volumes --recover-remote")
	errEmpty = errors.New("this cluster has used remote storage, but the store has none of its owner tokens: " +
		"mount it or correct --remote-storage, or if the store is lost, stop the brokers and run kaas repair-volumes --release-remote")
)

// minInterval limits the checks that waiting uploads ask for.
const minInterval = time.Second

// Options configure a Monitor.
type Options struct {
	Store remote.Store // nil without a URL
	// Unwrapped is Store without its retries and metrics, for remote.AbortUploads.
	Unwrapped remote.Store
	Dir       *clusterdir.Dir
	Logger    zerolog.Logger
}

// Monitor follows the ownership for one broker. It is safe for concurrent use.
type Monitor struct {
	site      Site
	unwrapped remote.Store
	logger    zerolog.Logger
	wake      chan struct{}

	checking  chan struct{} // held during a check, so that results are recorded in order
	inherited *int64        // the volume's highest number at the first check
	begun     atomic.Int64  // number of checks
	last      view          // of the last check that was not canceled

	mu       sync.Mutex
	state    State
	expires  time.Time // of the state OK
	checkErr error
	renewErr error
}

// NewMonitor returns a monitor in the state Waiting.
func NewMonitor(o Options) *Monitor {
	return &Monitor{
		site: Site{Dir: o.Dir, Store: o.Store}, unwrapped: o.Unwrapped, logger: o.Logger, state: Waiting,
		wake: make(chan struct{}, 1), checking: make(chan struct{}, 1),
	}
}

// Store is nil without a URL.
func (m *Monitor) Store() remote.Store { return m.site.Store }

// Run checks the ownership until ctx ends. Without a store it returns at once.
func (m *Monitor) Run(ctx context.Context) {
	for m.site.Store != nil && ctx.Err() == nil {
		m.check(ctx)
		_ = retry.Sleep(ctx, minInterval)
		select {
		case <-ctx.Done():
		case <-m.wake:
		case <-time.After(interval - minInterval):
		}
	}
}

// OK reports whether the broker may upload, delete objects and apply local retention. It never
// blocks. While a token is expected, it brings the next check forward.
func (m *Monitor) OK() bool {
	state, err := m.Status()
	if state != OK && err == nil {
		select {
		case m.wake <- struct{}{}:
		default:
		}
	}
	return state == OK
}

// Verify returns nil if a check that began after the call shows the state OK. So it notices at once
// that the URL leads to another store, as after an unmount.
func (m *Monitor) Verify(ctx context.Context) error {
	v := m.check(ctx)
	if v.state == OK {
		return nil
	}
	return cmp.Or(v.err, context.Cause(ctx), stateError(v.state))
}

func stateError(state State) error { return fmt.Errorf("the state of remote storage is %s", state) }

// Status returns the state, and the current problem if there is one.
func (m *Monitor) Status() (State, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	state := m.state
	if state == OK && !time.Now().Before(m.expires) {
		state = Unreachable
	}
	return state, cmp.Or(m.checkErr, m.renewErr)
}

// view is the result of one check.
type view struct {
	number        int64
	state         State
	err           error
	store, volume tokens
	fresh         bool // the store's highest token was created after the broker's start
}

// check shares one listing among the callers that were waiting when it began.
func (m *Monitor) check(ctx context.Context) view {
	earlier := m.begun.Load()
	select {
	case m.checking <- struct{}{}:
		defer func() { <-m.checking }()
	case <-ctx.Done():
		return view{state: Unreachable}
	}
	if m.last.number > earlier {
		return m.last
	}
	began, number := time.Now(), m.begun.Add(1)
	v, err := m.list(ctx)
	v.number = number
	highest := v.store.highest()
	switch foreign := func(t token) bool { return t.number == highest && !slices.Contains(v.volume, t) }; {
	case err != nil:
		v.state, v.err = Unreachable, err
	case highest < 0 && v.volume.highest() > 0:
		v.state, v.err = Empty, errEmpty
	case highest < 0:
		v.state = Empty
	case slices.ContainsFunc(v.store, foreign):
		v.state, v.err = NotOwner, errNotOwner
	case !v.store.inUse():
		v.state, v.err = Empty, errEmpty
	case v.fresh && highest > 0:
		v.state = OK
	default:
		v.state = Waiting
	}
	if ctx.Err() == nil {
		m.last = v
		m.record(v, began)
	}
	return v
}

func (m *Monitor) list(ctx context.Context) (v view, err error) {
	if v.volume, err = m.site.onVolume(ctx); err != nil {
		return v, err
	}
	if m.inherited == nil {
		m.inherited = new(v.volume.highest())
	}
	if v.store, err = m.site.inStore(ctx, v.volume); err != nil || len(v.store) == 0 {
		return v, err
	}
	v.fresh = v.store.highest() > *m.inherited
	v.volume, err = m.site.onVolume(ctx) // the controller may have added a token meanwhile
	return v, err
}

func (m *Monitor) record(v view, began time.Time) {
	m.mu.Lock()
	if v.state == OK {
		m.expires = began.Add(QuietPeriod)
	} else if v.state == Unreachable && m.state == OK && began.Before(m.expires) {
		v.state = OK
	}
	changed := v.state != m.state
	m.state, m.checkErr = v.state, v.err
	m.mu.Unlock()
	switch {
	case changed && v.err != nil:
		m.logger.Warn().Err(v.err).Str("state", string(v.state)).Msg("uploads to remote storage and local retention are paused")
	case changed && v.state == OK:
		m.logger.Info().Msg("this cluster owns its remote storage")
	}
}
