package logends

import (
	"context"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options describe a broker's Store. All fields but Logger are required.
type Options struct {
	Cluster vfs.Dir // the cluster directory
	Node    int32
	// CheckLock fails once an offline command has fenced this broker.
	CheckLock func() error
	Logger    zerolog.Logger
}

// Store is one broker's view of the stored ends, and the writer of its own. It is safe for concurrent
// use. A nil Store keeps nothing.
type Store struct {
	options Options
	noted   chan struct{} // wakes Run
	reading chan struct{} // holds a token while the files are read

	// mutex is never held across a file call, and is taken before pendingMutex.
	mutex    sync.Mutex
	own      table     // the entries that belong in this broker's file
	ownName  string    // of that file, or empty
	others   files     // nil before the first reading
	readFrom time.Time // when the last complete reading began

	// Commits take pendingMutex, so it is held for no more than one operation on the map.
	pendingMutex sync.Mutex
	pending      table // noted since the last write began
}

// New returns a Store that has read nothing yet, and writes nothing before Run.
func New(o Options) *Store {
	return &Store{options: o, noted: make(chan struct{}, 1), reading: make(chan struct{}, 1), own: table{}, pending: table{}}
}

// Note records a value of storage.TakeOptions.Durable. It makes no file call.
func (s *Store) Note(k assignment.Key, end storage.LogEnd) {
	if s == nil {
		return
	}
	s.pendingMutex.Lock()
	defer s.pendingMutex.Unlock()
	if len(s.pending) == 0 {
		select {
		case s.noted <- struct{}{}:
		default:
		}
	}
	s.pending.raise(k, end)
}

// Lookup returns the latest end of a partition that this broker has noted, or that any broker had
// stored by the time since. It is zero if there is none. The files are read only if the last reading
// began before since, and concurrent calls share that reading.
func (s *Store) Lookup(ctx context.Context, k assignment.Key, since time.Time) (storage.LogEnd, error) {
	if s == nil {
		return storage.LogEnd{}, nil
	}
	if !s.hasRead(since) {
		err := vfs.BoundedCall{Slots: s.reading}.Run(ctx, func() error { return s.readUnlessDone(since) })
		if err != nil {
			return storage.LogEnd{}, err
		}
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	end := s.others.latest(k)
	for _, own := range []storage.LogEnd{s.own[k], s.pendingEnd(k)} {
		if own.After(end) {
			end = own
		}
	}
	return end, nil
}

func (s *Store) pendingEnd(k assignment.Key) storage.LogEnd {
	s.pendingMutex.Lock()
	defer s.pendingMutex.Unlock()
	return s.pending[k]
}

func (s *Store) hasRead(since time.Time) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.others != nil && !s.readFrom.Before(since)
}

func (s *Store) readUnlessDone(since time.Time) error {
	if s.hasRead(since) {
		return nil
	}
	return s.read()
}

// read brings s.others up to date. The caller holds the token of s.reading.
func (s *Store) read() error {
	began := time.Now()
	s.mutex.Lock()
	known := s.others
	ownName := s.ownName
	s.mutex.Unlock()
	found, err := known.update(s.options.Cluster, ownName)
	if err != nil {
		return err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.others = found
	s.readFrom = began
	return nil
}

// takePending moves the noted ends into s.own, and returns those that are new to it.
func (s *Store) takePending() table {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.pendingMutex.Lock()
	taken := s.pending
	s.pending = table{}
	s.pendingMutex.Unlock()
	for k, end := range taken {
		if end.After(s.own[k]) {
			s.own[k] = end
		} else {
			delete(taken, k)
		}
	}
	return taken
}
