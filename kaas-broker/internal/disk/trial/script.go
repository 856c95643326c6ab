package trial

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
)

const (
	// trialTimeout bounds one trial, in both directions.
	trialTimeout = 30 * time.Second
	// endTimeout bounds the wait for a trial's cleanup.
	endTimeout = time.Second
	// clockTick separates a listing from the next change. Some file servers tell changes of a
	// directory apart by a clock that ticks every few milliseconds, and an observer of an earlier
	// release trusts that.
	clockTick = 20 * time.Millisecond
	// A violation is definite after definiteAfter occurrences in at most maxAttempts trials.
	definiteAfter = 3
	maxAttempts   = 8
)

// ErrUnsafe means that a volume broke one of the rules on which fencing rests.
var ErrUnsafe = errors.New("the file system is not safe for kaas")

// unsafeError is an ErrUnsafe with the rule that was broken.
type unsafeError struct{ Reason error }

func (e *unsafeError) Error() string { return ErrUnsafe.Error() + ": " + e.Reason.Error() }

func (e *unsafeError) Unwrap() []error { return []error{ErrUnsafe, e.Reason} }

var errUnconfirmed = errors.New("a trial failed, and the failure did not recur")

// side is one of the two brokers of a trial.
type side struct {
	node int32
	step func(ctx context.Context, name string, step peerv1.TrialStep) (*peerv1.StepResponse, error)
}

// confirm repeats a test after a violation. It returns ErrUnsafe only if that is definite, nil if
// the first attempt passed, and another error if the outcome is unknown.
func confirm(attempt func() error) error {
	var violation error
	violations := 0
	for range maxAttempts {
		switch err := attempt(); {
		case errors.Is(err, ErrUnsafe):
			violation = err
			violations++
			if violations == definiteAfter {
				return err
			}
		case err != nil || violation == nil:
			return err
		}
	}
	return fmt.Errorf("%w: %s", errUnconfirmed, violation.Error())
}

// play runs one direction of a trial. The error is ErrUnsafe after a violation.
func play(ctx context.Context, actor, observer side) error {
	name := trialPrefix + strings.ToLower(rand.Text())
	defer func() {
		// The actor is first: NFS does not remove a file that another process has open.
		for _, s := range []side{actor, observer} {
			ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), endTimeout)
			_, _ = s.step(ending, name, peerv1.TrialStep_TRIAL_STEP_END) // else the trial expires
			cancel()
		}
	}()
	violation, err := findViolation(ctx, name, actor, observer)
	if err != nil || violation == "" {
		return err
	}
	if _, err := actor.step(ctx, name, peerv1.TrialStep_TRIAL_STEP_INTACT); err != nil {
		return err
	}
	return &unsafeError{fmt.Errorf(violation, observer.node, actor.node)}
}

// Violations, as formats for the node ids of observer and actor, each with what to change.
const (
	notShared = "broker %d does not list a directory that broker %d has made and synced. " +
		"Mount the same file system on both, without a cache of directory listings"
	notExclusive = "brokers %d and %d both made the same directory. " +
		"Use a file system whose mkdir is exclusive between clients, such as NFS 4.1 or CephFS"
	notNoticed = "broker %d does not notice that broker %d has removed its claim. " +
		"Mount the file system without attribute and directory caches, and switch its trash off. " +
		"On NFS, switch directory delegations off (docs/operate/nfs.md#directory-delegations)"
	notVisible = "broker %d does not see data that broker %d has synced. " +
		"Mount the file system with close-to-open consistency, and without a write-back cache"
)

func findViolation(ctx context.Context, name string, actor, observer side) (string, error) {
	for _, s := range []struct {
		delay     time.Duration
		by        side
		step      peerv1.TrialStep
		violation string
	}{
		{clockTick, actor, peerv1.TrialStep_TRIAL_STEP_PREPARE, ""},
		{0, observer, peerv1.TrialStep_TRIAL_STEP_CLAIM, notShared},
		{0, actor, peerv1.TrialStep_TRIAL_STEP_FENCE, notExclusive},
		{0, observer, peerv1.TrialStep_TRIAL_STEP_CHECK, notNoticed},
		{clockTick, actor, peerv1.TrialStep_TRIAL_STEP_APPEND, ""},
		{0, observer, peerv1.TrialStep_TRIAL_STEP_READ, notVisible},
	} {
		time.Sleep(s.delay)
		answer, err := s.by.step(ctx, name, s.step)
		if err != nil {
			return "", fmt.Errorf("%v on broker %d: %w", s.step, s.by.node, err)
		}
		if answer.GetViolated() {
			return s.violation, nil
		}
	}
	return race(ctx, name, actor, observer)
}

// race has both sides make the same directories at the same time. A directory without a winner is
// no violation: a call whose answer was lost is sent again, and finds its own work.
func race(ctx context.Context, name string, a, b side) (string, error) {
	var ofA *peerv1.StepResponse
	done := make(chan error, 1)
	go func() {
		var err error
		ofA, err = a.step(ctx, name, peerv1.TrialStep_TRIAL_STEP_RACE)
		done <- err
	}()
	ofB, err := b.step(ctx, name, peerv1.TrialStep_TRIAL_STEP_RACE)
	if err := errors.Join(err, <-done); err != nil {
		return "", err
	}
	if ofA.GetWon()&ofB.GetWon() != 0 {
		return notExclusive, nil
	}
	return "", nil
}
