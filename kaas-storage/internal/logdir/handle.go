package logdir

import (
	"io"
	"io/fs"
	"sync"
	"sync/atomic"
)

// SharedHandle opens something when it is first needed, shares the handle, and closes it when it
// has been idle or is to go. It exists because idle partitions keep nothing open but their claim,
// and because a file must be closed before it is unlinked: NFS only renames what is still open.
//
// At most one open is under way, and other users wait for it. The handle is never closed while it
// has a user. After Retire, no new use begins. A SharedHandle is safe for concurrent use.
type SharedHandle[H io.Closer] struct {
	Opened atomic.Bool // there is a handle, for a look without the lock

	mu      sync.Mutex // never held across a file call: waiters must not depend on the file server
	handle  H
	opening chan struct{} // closed when the running open has ended; nil without one
	users   int
	used    bool   // since the last CloseIdle
	retired func() // runs after the last Release
}

// Opener makes the handle that is shared. It is called by one user at a time and without any lock.
type Opener[H io.Closer] interface{ OpenHandle() (H, error) }

// Adopt sets a handle that is already open, before the first use.
func (h *SharedHandle[H]) Adopt(handle H) {
	h.handle = handle
	h.Opened.Store(true)
}

// Use returns the handle, which o makes if there is none; Release must follow.
func (h *SharedHandle[H]) Use(o Opener[H]) (handle H, err error) {
	h.mu.Lock()
	for h.opening != nil {
		opening := h.opening
		h.mu.Unlock()
		<-opening
		h.mu.Lock()
	}
	if h.retired != nil {
		h.mu.Unlock()
		return handle, fs.ErrNotExist
	}
	h.users++ // from here on Retire waits for release
	h.used = true
	if h.Opened.Load() {
		defer h.mu.Unlock()
		return h.handle, nil
	}
	h.opening = make(chan struct{})
	h.mu.Unlock()
	opened, err := o.OpenHandle()
	h.openDone(opened, err)
	if err != nil {
		h.Release()
		return handle, err
	}
	return opened, nil
}

// UseIfOpen is Use without a file call. Release must follow if it reports true.
func (h *SharedHandle[H]) UseIfOpen() (handle H, open bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.retired != nil || !h.Opened.Load() {
		return handle, false
	}
	h.users++
	h.used = true
	return h.handle, true
}

// Touch makes the next CloseIdle keep the handle.
func (h *SharedHandle[H]) Touch() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.used = true
}

func (h *SharedHandle[H]) openDone(opened H, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	close(h.opening)
	h.opening = nil
	if err == nil {
		h.handle = opened
		h.Opened.Store(true)
	}
}

// Release ends one Use.
func (h *SharedHandle[H]) Release() {
	h.mu.Lock()
	h.users--
	finish := h.finishLocked()
	h.mu.Unlock()
	if finish != nil {
		finish()
	}
}

// Retire closes the handle as soon as it is unused and then runs then, once, on whichever goroutine
// was last.
func (h *SharedHandle[H]) Retire(then func()) {
	h.mu.Lock()
	if h.retired != nil {
		h.mu.Unlock()
		return
	}
	h.retired = then
	finish := h.finishLocked()
	h.mu.Unlock()
	if finish != nil {
		finish()
	}
}

// finishLocked returns what is to be done without the lock, nil for nothing.
func (h *SharedHandle[H]) finishLocked() func() {
	if h.retired == nil || h.users > 0 {
		return nil
	}
	closeHandle := h.detachLocked()
	then := h.retired
	return func() {
		closeHandle()
		then()
	}
}

// CloseIdle closes the handle if it has not been used since the last call.
func (h *SharedHandle[H]) CloseIdle() { h.CloseUnless(func() bool { return h.used }) }

// CloseIdleUnless is CloseIdle, unless the handle is wanted for another reason.
func (h *SharedHandle[H]) CloseIdleUnless(wantedLocked func() bool) {
	h.CloseUnless(func() bool { return h.used || wantedLocked() })
}

// CloseUnused closes the handle if it is not in use: for a caller that is done with a file that is
// seldom wanted again.
func (h *SharedHandle[H]) CloseUnused() { h.CloseUnless(func() bool { return false }) }

// CloseUnless closes the handle if it is neither in use nor wanted for another reason.
func (h *SharedHandle[H]) CloseUnless(wantedLocked func() bool) {
	closeHandle := func() {}
	h.mu.Lock()
	if h.users == 0 && !wantedLocked() {
		closeHandle = h.detachLocked()
	}
	h.used = false
	h.mu.Unlock()
	closeHandle()
}

// detachLocked forgets the handle, and returns a function that closes it. That ignores the error,
// which says nothing new: whatever had to be durable was synced, and the sync's error was checked.
func (h *SharedHandle[H]) detachLocked() func() {
	if !h.Opened.Load() {
		return func() {}
	}
	var none H
	handle := h.handle
	h.handle = none
	h.Opened.Store(false)
	return func() { _ = handle.Close() }
}
