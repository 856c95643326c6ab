package segment

import (
	"errors"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// SpaceBudget admits writes that can be omitted or repeated later. A volume implements it.
type SpaceBudget interface {
	Spare(size int64, essential bool) bool
	SpareAhead(size int64) bool
}

// Preallocated is how many bytes of blocks a log file reserves ahead of what is written, once it
// holds as much: appending to reserved blocks costs the file system less than finding space for
// each 4 KiB of a write. So a segment takes at most this much, and at most as much again as it
// holds, without using it.
const Preallocated = 8 << 20

// Preallocate reserves blocks for a write of size bytes at position and for what follows it.
// Nothing depends on it: the file's size and contents are the same with and without, on the disk,
// too, and an error, which the write would meet as well, is the write's to report. Only the
// committer calls it.
func (s *Segment) Preallocate(space SpaceBudget, file vfs.File, position, size, limit int64) {
	if position < Preallocated || position+size <= s.reserved {
		return
	}
	reserving, can := file.(vfs.Preallocator)
	if !can {
		s.reserved = limit
		return
	}
	from := max(position, s.reserved)
	until := min(max(limit, position+size), position+size+Preallocated)
	if !space.SpareAhead(until - from) {
		return
	}
	s.allocated = until
	if err := reserving.Preallocate(from, until-from); err != nil {
		if errors.Is(err, vfs.ErrNoPreallocation) {
			s.allocated = 0
		}
		until = max(limit, until) // never again in this segment: the volume is nearly full, or cannot do it
	}
	s.reserved = until
}

// A sync of a file that became longer waits for the file system's record of its length, too. So a
// file that is written in small pieces is made longer ahead of them, with zeros: the pieces after
// it, until they reach the end, change nothing but blocks that hold data already.
const (
	// smallWrite is up to which size, in bytes, that pays: larger writes would rather not be
	// written twice.
	smallWrite = 32 << 10
	// mostAhead is how many zeros are written at once, and as many as the file holds bytes at most:
	// what holds little takes little.
	mostAhead = 256 << 10
)

// Extend writes zeros behind a write that has made the file longer, to be synced with it. The
// commit after it writes over zeros that are synced: no position is written twice between two
// syncs. Nothing depends on the zeros being there. A new leader's scan ends at them as it does at
// the end of the file, since no batch begins with a zero where its magic is; what a power cut
// leaves of a batch in them fails its checksum, as it is behind the end of a file, which can grow
// without the bytes. Only the committer calls it.
func (s *Segment) Extend(space SpaceBudget, file vfs.File, size, limit int64) {
	if size > smallWrite || s.Written <= s.ahead || s.inert {
		return
	}
	extender, can := file.(vfs.Extender)
	until := s.Written + min(s.Written, mostAhead)
	until = min((until+logdir.FileBlock-1)/logdir.FileBlock*logdir.FileBlock, limit)
	if !can || until <= s.Written || !space.SpareAhead(until-s.Written) {
		return
	}
	switch err := extender.Extend(s.Written, until-s.Written); {
	case err == nil:
		s.ahead = until
	case errors.Is(err, vfs.ErrNoPreallocation):
		s.inert = true // to ask costs a call, which a file server answers
	default:
		s.ahead = limit // never again in this segment, but some may be there
	}
}

// CutZeros ends the file behind its last batch, durably. What follows a segment relies on it: of
// all but the last segment a later leader counts every byte. The committer calls it before it makes
// the next segment's file, and a recovery point reaches that only behind its first commit. It also
// frees preallocated blocks.
func (s *Segment) CutZeros() error {
	if s.ahead <= s.Written && s.allocated-s.Written < mostAhead {
		return nil
	}
	file, err := s.Log.Acquire()
	if logdir.IsGone(err) {
		return nil // the log start has passed the segment: it is never read again
	}
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	if extender, can := file.(vfs.Extender); can && !s.cutEarly.Load() {
		err = extender.Truncate(s.Written)
	}
	if err == nil {
		err = file.Sync()
	}
	if err != nil {
		return s.WrapError("cut zeros off", err)
	}
	s.ahead, s.allocated = s.Written, 0
	return nil
}

// CutEarly does the truncation of CutZeros now, for a sealed segment whose batches are all durable.
// A later one would change the file's time, and a backup tool would then read it a second time.
// CutZeros still syncs the file, and makes up for a failure here. It may run at the same time.
func (s *Segment) CutEarly() {
	if s.cutEarly.Load() {
		return
	}
	file, err := s.Log.Acquire()
	if err != nil {
		return
	}
	defer s.Log.Release()
	if extender, can := file.(vfs.Extender); can && extender.Truncate(s.Size) == nil {
		s.cutEarly.Store(true)
	}
}
