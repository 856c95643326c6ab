package closefirst

import (
	"sync"
	"syscall"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
)

const (
	// The kernel's table has 8 bytes for each number up to the highest descriptor, and a
	// container's limit can be a billion. This many take 2 MiB.
	maxDescriptors = 1 << 18
	// Duplicates take the top quarter of the numbers.
	duplicateShare = 4
	// They are closed when fewer numbers than a sixteenth, or these, are free below them.
	marginShare, leastMargin = 16, 128
)

// Sockets opens TCP sockets, and keeps their duplicates. A duplicate never costs a partition or a
// connection its descriptor, so limits.FileBudget does not count them. It is safe for concurrent
// use.
type Sockets struct {
	floor, margin int // floor is the lowest number of a duplicate
	log           zerolog.Logger

	mu         sync.Mutex
	open       map[*socket]struct{}
	active     bool
	duplicates int
}

type socket struct {
	raw       syscall.RawConn
	listener  bool
	duplicate int // 0: none
}

// New is for a process that may open limit files. It makes no duplicates before Activate.
func New(limit int64, log zerolog.Logger) *Sockets {
	usable := int(min(limit, maxDescriptors))
	return &Sockets{
		floor: usable - usable/duplicateShare, margin: max(usable/marginShare, leastMargin),
		log: log, open: map[*socket]struct{}{},
	}
}

// Activate duplicates the open sockets and all later ones, if descriptors are plentiful. Call it
// regularly, so that the duplicates go when descriptors run short, and return afterwards.
func (s *Sockets) Activate() {
	used, known := s.OpenFiles()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active || !known || used >= s.floor-2*s.margin {
		return
	}
	s.active = true
	// There may not be numbers for all, and a failover waits for the listeners.
	for _, listeners := range []bool{true, false} {
		for k := range s.open {
			if k.listener == listeners {
				s.duplicateLocked(k)
			}
		}
	}
}

// OpenFiles is limits.OpenFiles without the duplicates. It closes them if descriptors are short.
func (s *Sockets) OpenFiles() (count int, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if count, known = limits.OpenFiles(); known && s.yieldLocked(count-s.duplicates) {
		return limits.OpenFiles() // the first count may have lacked a descriptor
	}
	return count - s.duplicates, known
}

// yieldLocked closes all duplicates if so many other descriptors come near them.
func (s *Sockets) yieldLocked(used int) bool {
	if !s.active || used < s.floor-s.margin {
		return false
	}
	s.active = false
	for k := range s.open {
		s.closeDuplicateLocked(k)
	}
	s.log.Warn().Int("open_files_above", s.floor-s.margin).
		Msg("many files are open, so a failover after a kill of this broker would be slow on NFS; see docs/operate/nfs.md")
	return true
}

// add returns the function to call before the socket is closed.
func (s *Sockets) add(c syscall.Conn, listener bool) (remove func()) {
	raw, err := c.SyscallConn()
	if err != nil {
		return func() {}
	}
	k := &socket{raw: raw, listener: listener}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open[k] = struct{}{}
	// A new descriptor has the lowest free number, so a burst of connections shows without a count.
	_ = raw.Control(func(descriptor uintptr) { s.yieldLocked(int(descriptor)) })
	if s.active {
		s.duplicateLocked(k)
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.closeDuplicateLocked(k)
		delete(s.open, k)
	}
}

// duplicateLocked ignores a failure: the socket works without a duplicate.
func (s *Sockets) duplicateLocked(k *socket) {
	_ = k.raw.Control(func(descriptor uintptr) {
		if k.duplicate = duplicate(descriptor, s.floor); k.duplicate != 0 {
			s.duplicates++
		}
	})
}

func (s *Sockets) closeDuplicateLocked(k *socket) {
	if k.duplicate != 0 {
		closeDuplicate(k.duplicate)
		k.duplicate = 0
		s.duplicates--
	}
}
