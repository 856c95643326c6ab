package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// rankMethod says how well a broker could take over as active controller.
const rankMethod peercall.Method[rankRequest, fitness.Rank] = "/kaas.peer.v1/rank"

type rankRequest struct {
	// Platform means that the caller has Options.CheckPlatform, and requires a successor to have it.
	Platform bool `json:"platform"`
}

const (
	platformInterval = 5 * time.Second
	platformTimeout  = 3 * time.Second
	// platformStreak is how many checks in a row must agree. Brokers notice the start and the end of
	// a common outage up to two checks apart.
	platformStreak = 3
	// minTerm lets a controller finish comparing the brokers' writes, which each election restarts.
	minTerm = 10 * time.Second
	// The backoff between resignations bounds them if the candidate never wins the election.
	initialHandoverBackoff = time.Minute
	maxHandoverBackoff     = 30 * time.Minute
)

var (
	errUnfit        = errors.New("this broker is not fit to be the active controller")
	errPlatformLost = errors.New("it cannot reach the platform's API server")
	errDrained      = errors.New("it is drained")
	errSuspect      = errors.New("it is a standby, because it is slow or keeps failing")
)

// handover moves the controller role to a broker of a lower fitness.Rank. While all brokers have the
// same fault, it changes nothing.
type handover struct {
	*membership

	steady    atomic.Pointer[fitness.Rank] // the worst of the last platformStreak checks; nil before
	outranked atomic.Bool                  // at the last check, another broker had a lower rank
	resign    chan error                   // unbuffered: only a running term receives
}

// run checks this broker until ctx ends.
func (h *handover) run(ctx context.Context) {
	var (
		ranks     = slices.Repeat([]fitness.Rank{fitness.Barred}, platformStreak)
		outranked int // checks in a row
		notBefore time.Time
		backoff   = retry.Backoff{Initial: initialHandoverBackoff, Max: maxHandoverBackoff}
	)
	tick := time.NewTicker(platformInterval)
	defer tick.Stop()
	for {
		fit := h.check(ctx)
		ranks = append(ranks[1:], fit.Rank)
		h.steady.Store(new(slices.Max(ranks)))
		outranked++
		if fit.Rank == fitness.Fit || !h.hasCandidate(ctx, fit.Rank) {
			outranked = 0
		}
		h.outranked.Store(outranked > 0 || fit.Unwritable && h.hasCandidate(ctx, fitness.Unable))
		switch {
		case slices.Max(ranks) == fitness.Fit, h.InSession() && h.Assignment().Controller != h.options.Config.BrokerID:
			backoff.Reset()
			notBefore = time.Time{}
		case h.unconfirmed(fit.Cause):
		// The controller has compared the brokers before it made one a standby.
		case (outranked >= platformStreak || outranked > 0 && errors.Is(fit.Cause, errSuspect)) && time.Now().After(notBefore):
			select {
			case h.resign <- fit.Cause:
				notBefore = time.Now().Add(backoff.Next())
			default:
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// unconfirmed reports whether this broker is the active controller, and its comparison of the
// brokers does not support a resignation yet. Ranks cannot show whether all brokers share the fault
// of a volume, because each one samples its rank at other times.
func (h *handover) unconfirmed(cause error) bool {
	active := h.active.current.Load()
	if active == nil {
		return false
	}
	self, _ := active.History(h.options.Config.BrokerID)
	ofVolume := !slices.Contains([]error{errSuspect, errDrained, errPlatformLost}, cause)
	return time.Since(self.Since) < minTerm || ofVolume && self.State == assignment.Alive && !self.CannotWrite
}

// awaitResignation returns an errUnfit when the term should end, or nil when ctx ends.
func (h *handover) awaitResignation(ctx context.Context) error {
	changed := make(chan struct{}, 1)
	defer h.options.Stores.Volumes.Watch(changed)()
	for {
		if fit := h.options.Stores.Volumes.Fitness(); fit.Rank == fitness.Barred {
			return fmt.Errorf("%w: %w", errUnfit, fit.Cause)
		}
		select {
		case cause := <-h.resign:
			return fmt.Errorf("%w: %w", errUnfit, cause)
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// check adds the active controller's verdict and the platform to what the volumes show.
func (h *handover) check(ctx context.Context) fitness.Fitness {
	fit := h.options.Stores.Volumes.Fitness()
	if h.isSuspect() {
		fit.Demote(fitness.Impaired, errSuspect)
	}
	// Admin clients go to the active controller, and may be unable to reach a drained broker.
	if h.standby() == assignment.Drained {
		fit.Demote(fitness.Degraded, errDrained)
	}
	ctx, cancel := context.WithTimeout(ctx, platformTimeout)
	defer cancel()
	if fit.Rank < fitness.Impaired && h.options.CheckPlatform != nil && h.options.CheckPlatform(ctx) != nil {
		fit.Demote(fitness.Impaired, errPlatformLost)
	}
	return fit
}

// isSuspect reports whether the active controller has made this process a standby for a fault.
func (h *handover) isSuspect() bool {
	faults := []assignment.Standby{assignment.Slow, assignment.WriteErrors, assignment.Unstable, assignment.Unreachable}
	return slices.Contains(faults, h.standby())
}

// standby is the reason for which this process is a standby, if it is one.
func (h *handover) standby() assignment.Standby {
	if self, _ := h.Assignment().Broker(h.options.Config.BrokerID); self.Incarnation == h.incarnation {
		return self.Standby
	}
	return ""
}

// lastInLine is election.Options.LastInLine. A standby does not rely on its last check: that may
// precede the verdict, and its fault may hide the better brokers from it.
func (h *handover) lastInLine() bool {
	return h.outranked.Load() || h.isSuspect() || h.standby() == assignment.Settling || h.options.Stores.Volumes.Fitness().Unwritable
}

// hasCandidate asks the other live brokers whether one of them has a lower rank.
func (h *handover) hasCandidate(ctx context.Context, own fitness.Rank) bool {
	ctx, cancel := context.WithTimeout(ctx, platformTimeout)
	defer cancel()
	var (
		found    atomic.Bool
		requests sync.WaitGroup
	)
	for _, other := range h.Assignment().Brokers {
		if other.ID != h.options.Config.BrokerID && other.State == assignment.Alive {
			requests.Go(func() {
				if h.rankOf(ctx, other.Peer) < own {
					found.Store(true)
					cancel()
				}
			})
		}
	}
	requests.Wait()
	return found.Load()
}

// rankOf is fitness.Barred for a broker that cannot be a successor.
func (h *handover) rankOf(ctx context.Context, address string) fitness.Rank {
	rank, err := rankMethod.Call(ctx, h.PeerClient(), address, rankRequest{Platform: h.options.CheckPlatform != nil})
	if err != nil {
		return fitness.Barred
	}
	return rank
}

func (h *handover) answerRank(_ context.Context, r rankRequest) (fitness.Rank, error) {
	fit, steady := h.options.Stores.Volumes.Fitness(), h.steady.Load()
	if !fit.Successor || steady == nil || (r.Platform && h.options.CheckPlatform == nil) {
		return fitness.Barred, nil
	}
	return max(fit.Rank, *steady), nil
}
