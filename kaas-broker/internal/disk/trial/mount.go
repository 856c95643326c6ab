package trial

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// maxCalls bounds the steps under way on one volume, so that those that hang do not pile up.
	maxCalls = 16
	// trialLifetime is when a broker ends a trial whose last step has not arrived.
	trialLifetime = time.Minute
	// leftoverAge is how long any broker must have seen a trial's directory to remove it.
	leftoverAge = 5 * time.Minute
)

var errClosed = errors.New("the broker is shutting down")

// mount is one volume as this broker sees it. It runs the steps of trials, whichever broker began
// them.
type mount struct {
	Volume
	calls chan struct{} // holds one element for each call under way
	wake  chan struct{} // asks for a round of trials

	seen map[string]time.Time // when each trial was first listed; only probe uses it

	mu      sync.Mutex
	running map[string]*running // by the name of the trial; nil after close
	failure error               // why the volume is unsafe
}

// running is a trial in which this broker takes part.
type running struct {
	expiry *time.Timer

	// busy holds one element during a step. A mutex would stop virtual time in tests while a call
	// hangs.
	busy  chan struct{}
	files files
	ended bool
}

func newMount(v Volume) *mount {
	return &mount{Volume: v, calls: make(chan struct{}, maxCalls), wake: make(chan struct{}, 1), running: map[string]*running{}}
}

// unsafe returns the verdict, nil while there is none.
func (m *mount) unsafe() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.failure
}

// call runs file calls, and leaves them behind when ctx ends first.
func (m *mount) call(ctx context.Context, work func() error) error {
	return vfs.BoundedCall{Slots: m.calls}.Run(ctx, work)
}

// step runs one step of a trial.
func (m *mount) step(ctx context.Context, name string, step peerv1.TrialStep) (*peerv1.StepResponse, error) {
	answer := &peerv1.StepResponse{Unsafe: m.unsafe() != nil}
	if step == peerv1.TrialStep_TRIAL_STEP_STATUS {
		return answer, nil
	}
	if !strings.HasPrefix(name, trialPrefix) {
		return nil, fmt.Errorf("%q is not the name of a trial", name)
	}
	err := m.call(ctx, func() error {
		if step == peerv1.TrialStep_TRIAL_STEP_END {
			m.end(name)
			return nil
		}
		return m.advance(name, step, answer)
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

func (m *mount) advance(name string, step peerv1.TrialStep, answer *peerv1.StepResponse) (err error) {
	first := step == peerv1.TrialStep_TRIAL_STEP_PREPARE || step == peerv1.TrialStep_TRIAL_STEP_CLAIM
	r, err := m.find(name, first)
	if err != nil {
		return err
	}
	r.busy <- struct{}{}
	defer func() { <-r.busy }()
	f := &r.files
	if r.ended {
		return errOrder
	}
	if first {
		f.trials, err = openTrials(m.Open)
		if err != nil {
			return err
		}
	}
	switch actor, observer := f.data != nil, f.claim != nil; {
	case step == peerv1.TrialStep_TRIAL_STEP_PREPARE:
		err = f.prepare()
	case step == peerv1.TrialStep_TRIAL_STEP_CLAIM:
		answer.Violated, err = f.makeClaim()
	case step == peerv1.TrialStep_TRIAL_STEP_FENCE && actor:
		answer.Violated, err = f.fence()
	case step == peerv1.TrialStep_TRIAL_STEP_CHECK && observer:
		answer.Violated, err = f.check()
	case step == peerv1.TrialStep_TRIAL_STEP_APPEND && actor:
		err = f.appendData()
	case step == peerv1.TrialStep_TRIAL_STEP_READ && observer:
		answer.Violated, err = f.read()
	case step == peerv1.TrialStep_TRIAL_STEP_RACE && (actor || observer):
		answer.Won, err = f.race()
	case step == peerv1.TrialStep_TRIAL_STEP_INTACT && actor:
		err = f.intact()
	default:
		err = errOrder
	}
	return err
}

// find returns a running trial, or begins one for its first step.
func (m *mount) find(name string, first bool) (*running, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r, known := m.running[name]
	switch {
	case m.running == nil:
		return nil, errClosed
	case known == first:
		return nil, errOrder
	case first:
		r = &running{busy: make(chan struct{}, 1), files: files{name: name}}
		r.expiry = time.AfterFunc(trialLifetime, func() { m.end(name) })
		m.running[name] = r
	}
	return r, nil
}

func (m *mount) end(name string) {
	m.mu.Lock()
	r := m.running[name]
	delete(m.running, name)
	m.mu.Unlock()
	if r != nil {
		r.end()
	}
}

func (r *running) end() {
	r.expiry.Stop()
	r.busy <- struct{}{}
	defer func() { <-r.busy }()
	r.ended = true
	r.files.end()
}

// close ends all trials, and waits for that until ctx ends.
func (m *mount) close(ctx context.Context) {
	m.mu.Lock()
	all := m.running
	m.running = nil
	m.mu.Unlock()
	for _, r := range all {
		_ = m.call(ctx, func() error { r.end(); return nil }) // sweep removes what is left
	}
}

func (m *mount) isClosed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.running == nil
}

// probe runs the local probe, and removes the trials that dead brokers have left. It waits for calls
// that hang until ctx ends, so that two never run at a time.
func (m *mount) probe(ctx context.Context) error {
	return m.call(ctx, func() error {
		trials, err := openTrials(m.Open)
		if err != nil {
			return err
		}
		defer trials.Close()
		if err := storage.CheckFencing(trials); errors.Is(err, storage.ErrNotFencing) {
			return &unsafeError{err}
		} else if err != nil {
			return err
		}
		return m.sweep(trials)
	})
}
