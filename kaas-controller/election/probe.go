package election

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	probeInterval       = 500 * time.Millisecond // between two calls of Options.Ask
	initialProbeBackoff = 5 * time.Millisecond   // the same, after the reset of a session
	probeTimeout        = time.Second            // the timeout of Options.Ask
)

// probeController polls whether the last known controller is still active, while this broker has no
// session. The answers can only shorten the wait before this broker claims; see vacancy.
//
// The reset of a session signals probeNow. The probes then follow each other quickly at first,
// because the kernel closes the sockets of a killed process in any order, and may close the
// listener last.
func (e *Election) probeController(ctx context.Context) {
	backoff := retry.Backoff{Initial: initialProbeBackoff, Max: probeInterval}
	wait := probeInterval
	for {
		select {
		case <-ctx.Done():
			return
		case <-e.probeNow:
			backoff.Reset()
		case <-time.After(wait):
		}
		wait = probeInterval
		controller, known := e.Controller()
		_, isController := e.IsActive()
		if isController || !known || controller.Node == e.options.Node || e.options.InSession() {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, probeTimeout)
		err := e.options.Ask(limited, controller.Address)
		cancel()
		e.noteAnswer(controller, err)
		if e.expectsFailover() {
			wait = backoff.Next()
		}
	}
}

// noteAnswer records the result of Options.Ask, at two levels. refusedEpoch says that the last
// probe found no controller at the address: the port was closed, or the process denied being the
// controller. Only a closed port can also show a crash, which crashEvidence decides. After a crash
// the directory is listed at once, because only a listing that begins after it allows a claim.
func (e *Election) noteAnswer(controller Controller, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	closed := errors.Is(err, syscall.ECONNREFUSED)
	e.refusedEpoch = noEpoch
	if closed || errors.Is(err, ErrNotController) {
		e.refusedEpoch = controller.Epoch
	}
	if !closed {
		return
	}
	crashed := e.evidence.noteRefusal(controller, e.tracker.list(), time.Now())
	if crashed {
		wake(e.listNow)
	}
}

// probeOf returns what the network has shown of a controller.
func (e *Election) probeOf(controller heartbeat) probe {
	e.mu.Lock()
	defer e.mu.Unlock()
	p := probe{refused: e.refusedEpoch == controller.epoch}
	if e.evidence.crash.epoch == controller.epoch {
		p.crashed = e.evidence.crash.at
	}
	return p
}
