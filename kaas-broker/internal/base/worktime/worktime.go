// Package worktime tells how long a request was worked on, without the time in which it waited for
// others or for files.
//
// The caller that measures runs the request in a [Watch]; code that blocks calls [Pause]. Without a
// Watch that costs next to nothing.
package worktime

import (
	"context"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Watch measures one request. While one of several goroutines waits, the request counts as waiting.
type Watch struct {
	mutex   sync.Mutex
	pauses  int
	resumed time.Time // when the last pause ended
	worked  time.Duration
}

type watchKey struct{}

// Run measures do, which gets the context that Pause needs. The parts of a request run one after
// the other.
func (w *Watch) Run(ctx context.Context, do func(ctx context.Context)) {
	w.mutex.Lock()
	w.pauses, w.resumed = 0, time.Now()
	w.mutex.Unlock()
	defer w.pause()
	do(context.WithValue(ctx, watchKey{}, w))
}

// Worked is what all parts have taken.
func (w *Watch) Worked() time.Duration {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.worked
}

// Pause says that the request of the context begins to wait, and lets another one have its turn
// (protocol.Pause). Call resume when it goes on.
func Pause(ctx context.Context) (resume func()) {
	awaitTurn := protocol.Pause(ctx)
	w, measured := ctx.Value(watchKey{}).(*Watch)
	if !measured {
		return awaitTurn
	}
	w.pause()
	return func() {
		awaitTurn()
		w.resume()
	}
}

func (w *Watch) pause() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.pauses == 0 {
		w.worked += time.Since(w.resumed)
	}
	w.pauses++
}

func (w *Watch) resume() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.pauses--; w.pauses == 0 {
		w.resumed = time.Now()
	}
}
