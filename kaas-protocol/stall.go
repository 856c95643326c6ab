package protocol

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// stallTimeout is how long one read of records may block a connection. It is far below the
	// request timeout of clients, which would otherwise be the only bound.
	stallTimeout = 5 * time.Second
	// maxStalled bounds the threads that stalled reads hold. Beyond it a connection stays open until
	// its client leaves, because a reconnect would stall another thread.
	maxStalled = 1000
)

var errStalled = errors.New("a read of records hangs")

// Guard runs a read of a file that may hang. Only a FinishFunc may call it, and read must do nothing
// else. If read takes more than 5 s, the server closes the connection and stops waiting for the
// FinishFunc, so that the client can reconnect and read its other partitions. Guard then returns an
// error when read has returned. It begins no read after ctx has ended. The server guards its own
// reads of a Section in the same way.
func (r *Request) Guard(ctx context.Context, read func()) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if r.exchange == nil {
		read()
		return nil
	}
	return r.exchange.watchdog.guard(read)
}

// watchdog notices that a writer is blocked in a file call, which cannot be interrupted. It counts
// looks instead of time, so a call costs neither a timer nor a reading of the clock.
type watchdog struct {
	// abandon replaces the writer, or reports false to be asked again. The writer waits meanwhile.
	abandon func() bool

	mutex                     sync.Mutex
	timer                     *time.Timer
	looks                     int // during the current call
	armed, calling, abandoned bool
}

// guard returns errStalled if the writer has been replaced.
func (w *watchdog) guard(call func()) (err error) {
	w.mutex.Lock()
	if w.timer == nil {
		w.timer = time.AfterFunc(lookInterval, w.look)
	} else if !w.armed {
		w.timer.Reset(lookInterval)
	}
	w.armed, w.calling, w.looks = true, true, 0
	w.mutex.Unlock()
	defer func() {
		w.mutex.Lock()
		defer w.mutex.Unlock()
		w.calling = false
		if w.abandoned {
			err = errStalled
		}
	}()
	call()
	return nil
}

func (w *watchdog) look() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.armed = w.calling && !w.abandoned
	if !w.armed {
		return
	}
	w.looks++
	if w.looks <= int(stallTimeout/lookInterval) || !w.abandon() {
		w.timer.Reset(lookInterval)
	} else {
		w.abandoned = true
	}
}
