package fetchsession

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// minParkingSize is the number of partitions from which parking saves more than it costs.
	minParkingSize = 8
	// fullPassInterval bounds how long a change goes unreported that no log announces, such as that
	// of an ACL or of a log start.
	fullPassInterval = time.Second
)

// Log announces its next change, as storage.Partition does.
type Log interface {
	OnChange(changed func()) (stop func())
}

// parking is the state of an entry that requests skip until its log or its client changes it.
type parking struct {
	parked bool // the entry is not in session.order
	// subscription outlasts a full pass. It is nil once it has fired, so that an abandoned session
	// neither slows commits down nor keeps a closed log in memory.
	subscription atomic.Pointer[subscription]
}

type subscription struct {
	log  Log
	stop func()
}

func (e *entry) subscribe(log Log, woken *wakeList) {
	if current := e.subscription.Load(); current != nil && current.log == log {
		return
	}
	e.unsubscribe()
	next := &subscription{log: log}
	e.subscription.Store(next)
	next.stop = log.OnChange(func() {
		e.subscription.CompareAndSwap(next, nil)
		woken.add(e)
	})
}

func (e *entry) unsubscribe() {
	if current := e.subscription.Swap(nil); current != nil {
		current.stop()
	}
}

// wakeList has its own mutex, because a log calls add under its lock.
type wakeList struct {
	mutex   sync.Mutex
	entries []*entry
	signal  chan struct{}
}

func (w *wakeList) add(entries ...*entry) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.entries = append(w.entries, entries...)
	select {
	case w.signal <- struct{}{}:
	default:
	}
}

func (w *wakeList) take() []*entry {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	select {
	case <-w.signal:
	default:
	}
	entries := w.entries
	w.entries = nil
	return entries
}

func (s *session) unpark(e *entry) {
	if e.parked && !e.forgotten {
		e.parked, s.order = false, append(s.order, e)
	}
}

// extend unparks the changed partitions, or all, and appends to wanted those that it lacks.
func (s *session) extend(wanted []Wanted, all bool) []Wanted {
	for _, e := range s.woken.take() {
		s.unpark(e)
	}
	if all {
		s.fullPass = time.Now()
		for _, e := range s.index {
			s.unpark(e)
		}
	}
	added := s.order[len(wanted):]
	slices.SortFunc(added, func(a, b *entry) int { return cmp.Compare(a.turn, b.turn) })
	wanted = slices.Grow(wanted, len(added))
	for _, e := range added {
		wanted = append(wanted, e.Wanted)
	}
	return wanted
}

// close ends all subscriptions. A request that still waits then watches its partitions itself.
func (s *session) close() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.closed = true
	for _, e := range s.index {
		e.unsubscribe()
		s.unpark(e)
	}
	s.woken.add()
}

// Woken signals that Unpark has a changed partition to add.
func (f *Fetch) Woken() <-chan struct{} {
	if f.session == nil {
		return nil
	}
	return f.session.woken.signal
}

// Unpark appends to Wanted the parked partitions that have changed, or all. It returns how many
// stay parked.
func (f *Fetch) Unpark(all bool) (parked int) {
	s := f.session
	if s == nil {
		return 0
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if f.supersededLocked() {
		return 0
	}
	f.wanted = s.extend(f.wanted, all)
	return len(s.index) - len(s.order)
}

// Park follows End. atEnd returns the log of Wanted()[i] if the client has all of it, or else nil.
// Later requests skip such a partition until the log or the client changes it.
func (f *Fetch) Park(atEnd func(i int) Log) {
	s := f.session
	if s == nil {
		return
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if f.supersededLocked() || s.closed || len(s.index) < minParkingSize {
		return
	}
	for i, e := range s.order {
		if log := atEnd(i); log != nil {
			e.subscribe(log, &s.woken)
			// The second check catches a change before the subscription.
			if e.parked = atEnd(i) != nil; !e.parked {
				e.unsubscribe()
			}
		}
	}
	s.order = slices.DeleteFunc(s.order, func(e *entry) bool { return e.parked })
}
