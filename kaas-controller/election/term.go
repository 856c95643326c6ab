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
	settling                    = 10 * time.Second       // from the claim until Term.Settled
	resettling                  = time.Minute            // the same, if no controller was seen
)

// Term is one broker's time as controller, under one epoch. No epoch has two terms.
type Term struct {
	Epoch storage.Epoch
	// Replaced is the node id of the controller that was presumed dead, or NoNode. The new
	// controller need not wait for its report.
	Replaced int32
	// Settled is the earliest time at which the controller may resign for reaching fewer than half
	// of the other brokers. It is ten seconds after the claim, or a minute if there was no
	// controller heartbeat. This prevents constant failovers among brokers that cannot reach each
	// other.
	Settled time.Time
}

// NoNode is no broker's node id.
const NoNode int32 = -1

func newTerm(epoch storage.Epoch, before view) Term {
	if !before.shown {
		return Term{Epoch: epoch, Replaced: NoNode, Settled: time.Now().Add(resettling)}
	}
	return Term{Epoch: epoch, Replaced: before.controller.node, Settled: time.Now().Add(settling)}
}

// hold runs one term, and returns why it ended. It removes the controller heartbeat last, unless
// the term ended because that could not be renewed. Other brokers must then see a failure, and not
// a clean shutdown.
func (e *Election) hold(ctx context.Context, term Term) error {
	e.setOffice(&term.Epoch)
	defer e.setOffice(nil)
	e.options.Logger.Info().Int32("epoch", int32(term.Epoch)).Msg("this broker is controller")
	serving, end := context.WithCancelCause(ctx)
	defer end(nil)
	own := &heartbeater{calls: e.calls.newLane(), dir: e.heartbeats, heartbeat: e.self}
	own.heartbeat.controller, own.heartbeat.epoch = true, term.Epoch
	var work sync.WaitGroup
	var mount lastSuccess
	mount.note()
	renewed := make(chan struct{})
	work.Go(func() { e.show(serving, own, renewed, &mount) })
	work.Go(func() { end(e.awaitIsolation(serving, renewed)) })
	work.Go(func() { e.guard(serving, end, &mount) })
	err := e.options.Serve(serving, term)
	end(errors.Join(errGivenUp, err))
	work.Wait()
	reason := context.Cause(serving)
	if errors.Is(reason, errSilent) {
		return reason
	}
	return errors.Join(reason, own.remove(ctx))
}

func (e *Election) setOffice(epoch *storage.Epoch) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.office = epoch
}

// show renews the controller's heartbeat twice a second, and sends to renewed after each success.
func (e *Election) show(ctx context.Context, own *heartbeater, renewed chan<- struct{}, mount *lastSuccess) {
	for {
		began, interval := time.Now(), controllerHeartbeatInterval
		err := own.beat(ctx, e.options.Address)
		if err == nil {
			mount.note()
			select {
			case renewed <- struct{}{}:
			case <-ctx.Done():
			}
		} else {
			e.options.Logger.Warn().Err(err).Msg("other brokers may consider the controller dead")
			interval -= interval / 5 // or a periodic fault could meet every heartbeat
		}
		if retry.Sleep(ctx, interval-time.Since(began)) != nil {
			return
		}
	}
}

// lastSuccess is when the controller's mount last worked. Heartbeats count too, because a fault that
// comes and goes on all mounts can meet every check of the claim.
type lastSuccess struct{ at atomic.Pointer[time.Time] }

func (s *lastSuccess) note() { s.at.Store(new(time.Now())) }

// guard ends the term when another broker has become the active controller, or only this broker's
// mount is dead. As in awaitIsolation, a fault of all mounts leaves no successor.
func (e *Election) guard(ctx context.Context, end context.CancelCauseFunc, mount *lastSuccess) {
	checks, peer := e.calls.newLane(), e.options.PeerHeartbeat
	for retry.Sleep(ctx, claimCheckInterval) == nil {
		err := checks.run(ctx, silence, e.options.Dir.CheckClaim)
		switch {
		case err == nil:
			mount.note()
		case errors.Is(err, clusterdir.ErrFenced), errors.Is(err, clusterdir.ErrNotClaimed):
			end(fmt.Errorf("another broker has become the active controller: %w", err))
			return
		case errors.Is(err, vfs.ErrMountLost) && (peer == nil || peer().IsZero() || peer().After(mount.at.Load().Add(stallSkew))):
			end(err)
			return
		case ctx.Err() == nil:
			e.options.Logger.Warn().Err(err).Msg("the controller's claim could not be checked")
		}
	}
}
