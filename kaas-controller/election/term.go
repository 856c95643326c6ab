package election

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	controllerHeartbeatInterval = 500 * time.Millisecond // between two renewals of the controller's heartbeat
	claimCheckInterval          = time.Second            // between two checks of the claim
	gracePeriod                 = 10 * time.Second       // from the claim until Term.GraceEnd
	longGracePeriod             = time.Minute            // the same, if no controller was seen

	// controllerRetryInterval is the interval after a failed renewal. It differs from the usual one,
	// because a periodic fault could otherwise coincide with every heartbeat.
	controllerRetryInterval = controllerHeartbeatInterval * 4 / 5
)

// Term is one broker's time as controller, under one epoch. No epoch has two terms.
type Term struct {
	Epoch storage.Epoch
	// Replaced is the node id of the controller that was presumed dead, or NoNode. The new
	// controller need not wait for its report.
	Replaced int32
	// GraceEnd is the earliest time at which the controller may resign for reaching fewer than half
	// of the other brokers. It is ten seconds after the claim, or a minute if there was no
	// controller heartbeat. This prevents constant failovers among brokers that cannot reach each
	// other.
	GraceEnd time.Time
}

// NoNode is no broker's node id.
const NoNode int32 = -1

func newTerm(epoch storage.Epoch, before view) Term {
	if !before.hasController {
		return Term{Epoch: epoch, Replaced: NoNode, GraceEnd: time.Now().Add(longGracePeriod)}
	}
	return Term{Epoch: epoch, Replaced: before.controller.node, GraceEnd: time.Now().Add(gracePeriod)}
}

// runTerm runs one term, and returns why it ended.
//
// Options.Serve runs beside three goroutines: one renews the controller heartbeat, one ends the
// term if only this broker cannot write (awaitIsolation), and one ends it if the claim or the mount
// is lost (watchClaim). The first cause that ends the context of Serve is the reason.
//
// The controller heartbeat is removed only after all of them have returned, because other brokers
// claim without a timeout once it is gone. The heartbeat stays if the term ended because its
// renewal failed (errSilent): other brokers must then see a failure, and not a clean shutdown.
func (e *Election) runTerm(ctx context.Context, term Term) error {
	e.setOwnEpoch(&term.Epoch)
	defer e.setOwnEpoch(nil)
	e.options.Logger.Info().Int32("epoch", int32(term.Epoch)).Msg("this broker is controller")
	serving, end := context.WithCancelCause(ctx)
	defer end(nil)

	own := &heartbeater{calls: e.calls.newLane(), dir: e.heartbeats, heartbeat: e.self}
	own.heartbeat.controller = true
	own.heartbeat.epoch = term.Epoch
	var work sync.WaitGroup
	var mount lastSuccess
	mount.note()
	renewed := make(chan struct{})
	work.Go(func() { e.renewControllerHeartbeat(serving, own, renewed, &mount) })
	work.Go(func() { end(e.awaitIsolation(serving, renewed)) })
	work.Go(func() { e.watchClaim(serving, end, &mount) })

	err := e.options.Serve(serving, term)
	end(errors.Join(errResigned, err))
	work.Wait()
	reason := context.Cause(serving)
	if errors.Is(reason, errSilent) {
		return reason
	}
	return errors.Join(reason, own.remove(ctx))
}

func (e *Election) setOwnEpoch(epoch *storage.Epoch) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.ownEpoch = epoch
}

// renewControllerHeartbeat writes the controller's heartbeat twice a second, and sends to renewed
// after each success.
func (e *Election) renewControllerHeartbeat(ctx context.Context, own *heartbeater, renewed chan<- struct{}, mount *lastSuccess) {
	for {
		began := time.Now()
		interval := controllerHeartbeatInterval
		err := own.beat(ctx, e.options.Address)
		if err == nil {
			mount.note()
			select {
			case renewed <- struct{}{}:
			case <-ctx.Done():
			}
		} else {
			e.options.Logger.Warn().Err(err).Msg("other brokers may consider the controller dead")
			interval = controllerRetryInterval
		}
		if retry.Sleep(ctx, interval-time.Since(began)) != nil {
			return
		}
	}
}

// lastSuccess is when the controller's mount last worked, in a check of the claim or in a
// heartbeat. Checks alone are not enough: a fault that comes and goes on all mounts can coincide
// with every check, and this mount would then seem to be the only dead one.
type lastSuccess struct{ at atomic.Pointer[time.Time] }

func (s *lastSuccess) note() { s.at.Store(new(time.Now())) }

// watchClaim ends the term when another broker has become the active controller, or only this
// broker's mount is dead. If all mounts are dead, no other broker could claim, so the term goes on.
// Ending it would only leave the cluster without a controller.
func (e *Election) watchClaim(ctx context.Context, end context.CancelCauseFunc, mount *lastSuccess) {
	checks := e.calls.newLane()
	for retry.Sleep(ctx, claimCheckInterval) == nil {
		err := checks.run(ctx, heartbeatTimeout, e.options.Dir.CheckClaim)
		switch {
		case err == nil:
			mount.note()
		case errors.Is(err, clusterdir.ErrFenced), errors.Is(err, clusterdir.ErrNotClaimed):
			end(fmt.Errorf("another broker has become the active controller: %w", err))
			return
		case errors.Is(err, vfs.ErrMountLost) && e.otherMountsMayWork(mount):
			end(err)
			return
		case ctx.Err() == nil:
			e.options.Logger.Warn().Err(err).Msg("the controller's claim could not be checked")
		}
	}
}

// otherMountsMayWork reports whether another broker has written clearly later than this broker's
// mount last worked, or nothing is known of the other brokers. A fault of all mounts does not stop
// all heartbeats at the same instant, so only a write that is more than stallSkew later counts.
func (e *Election) otherMountsMayWork(mount *lastSuccess) bool {
	peer := e.options.PeerHeartbeat
	if peer == nil || peer().IsZero() {
		return true
	}
	return peer().After(mount.at.Load().Add(stallSkew))
}
