package protocol

import (
	"context"
	"sync/atomic"
	"time"
)

// Pause returns the turn of the request that ctx belongs to (see Limits.Turns). Call it before a
// wait, and resume after it, which waits for the next turn or for the end of ctx. A handler's
// goroutines may pause at the same time, and the last one to resume takes the turn. Without a
// request that takes turns, both do nothing.
func Pause(ctx context.Context) (resume func()) {
	r, found := ctx.Value(turnKey{}).(*requestTurn)
	if !found {
		return func() {}
	}
	part := r.pause()
	return func() { r.resume(ctx, part) }
}

type turnKey struct{}

// requestTurn takes the turns of one request, whose parts are its Start and its FinishFunc. The
// zero value takes none.
type requestTurn struct {
	turns  *turns
	waited atomic.Int64 // nanoseconds

	// The mutex of turns guards these.
	work   work
	part   int  // rises with each end of a part, so that a late resume takes no turn
	inPart bool // between begin and end
	pauses int
}

// begin waits for the first turn of a part, or for the end of ctx.
func (r *requestTurn) begin(ctx context.Context) {
	if r.turns == nil {
		return
	}
	r.turns.mutex.Lock()
	r.inPart = true
	r.pauses = 0
	r.awaitUnlocking(ctx)
}

// end ends a part. It may be repeated.
func (r *requestTurn) end() {
	if r.turns == nil {
		return
	}
	r.turns.mutex.Lock()
	defer r.turns.mutex.Unlock()
	r.part++
	r.inPart = false
	r.turns.leaveLocked(&r.work)
}

func (r *requestTurn) pause() (part int) {
	r.turns.mutex.Lock()
	defer r.turns.mutex.Unlock()
	if !r.inPart {
		return -1
	}
	r.pauses++
	r.turns.leaveLocked(&r.work)
	return r.part
}

func (r *requestTurn) resume(ctx context.Context, part int) {
	r.turns.mutex.Lock()
	if part == r.part {
		r.pauses--
	}
	if part != r.part || r.pauses > 0 {
		r.turns.mutex.Unlock()
		return
	}
	r.awaitUnlocking(ctx)
}

// awaitUnlocking is called with the mutex. A request whose context has ended goes on without a turn,
// because it has only to clean up.
func (r *requestTurn) awaitUnlocking(ctx context.Context) {
	granted := r.turns.askLocked(&r.work)
	r.turns.mutex.Unlock()
	if granted == nil {
		return
	}
	began := time.Now()
	select {
	case <-granted:
	case <-ctx.Done():
		r.turns.leave(&r.work)
	}
	r.waited.Add(int64(time.Since(began)))
}
