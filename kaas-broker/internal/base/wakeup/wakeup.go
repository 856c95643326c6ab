// Package wakeup lets any number of goroutines sleep until some state changes.
package wakeup

import "sync"

// Signal announces the changes of some state. A writer changes the state and then calls Notify. A
// reader calls Next, then reads the state, and then waits. In that order no change is missed.
//
// The zero value is ready, also for concurrent use. A nil Signal announces nothing.
type Signal struct {
	mu   sync.Mutex
	next chan struct{} // nil until a reader asks for it
}

// Next returns a channel that the next Notify closes.
func (s *Signal) Next() <-chan struct{} {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next == nil {
		s.next = make(chan struct{})
	}
	return s.next
}

// Notify wakes all readers. It never blocks.
func (s *Signal) Notify() {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next != nil {
		close(s.next)
		s.next = nil
	}
}
