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

// Preallocated is how many bytes a log file reserves ahead of its writes, once it has reached that
// size. Appending to reserved blocks is cheaper than allocating space for each 4 KiB of a write. A
// segment's unused space is thus at most this much, and at most its own size.
const Preallocated = 8 << 20

// Preallocate reserves blocks for a write of size bytes at position, and for later writes. It is
// only an optimization: the file's size and contents stay the same, also on disk. It ignores
// errors, because the write reports them. Only the committer calls it.
func (s *Segment) Preallocate(space SpaceBudget, file vfs.File, position, size, limit int64) {
	if position < Preallocated || position+size <= s.reserved {
		return
	}
	reserving, can := unwrapped(file).(vfs.Preallocator)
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

// The sync of a file that has grown also waits for the file system to record the new length. A file
// that gets small writes is therefore extended with zeros in advance, so that the following writes
// change only blocks that already hold data.
const (
	// smallWrite is the largest write, in bytes, for which that pays off. For a larger one, writing
	// each byte twice costs more.
	smallWrite = 32 << 10
	// mostAhead is the most zeros that are written at once. They never exceed the file's size, so a
	// small file stays small.
	mostAhead = 256 << 10
)

// Extend writes zeros after a write that has grown the file, to be synced with it. The next commit
// overwrites synced zeros, so no position is written twice between two syncs. Nothing depends on
// the zeros. A new leader's scan stops at them as at the end of the file, since no batch has a
// magic byte of zero. A batch that a power cut tears within them fails its checksum, just as one
// does at the end of a file, whose size can grow without its bytes. Only the committer calls it.
func (s *Segment) Extend(space SpaceBudget, file vfs.File, size, limit int64) {
	if size > smallWrite || s.Written <= s.ahead || s.inert {
		return
	}
	extender, can := unwrapped(file).(vfs.Extender)
	until := s.Written + min(s.Written, mostAhead)
	until = min((until+logdir.FileBlock-1)/logdir.FileBlock*logdir.FileBlock, limit)
	if !can || until <= s.Written || !space.SpareAhead(until-s.Written) {
		return
	}
	switch err := extender.Extend(s.Written, until-s.Written); {
	case err == nil:
		s.ahead = until
	case errors.Is(err, vfs.ErrNoPreallocation):
		s.inert = true // each attempt would cost a call to the file server
	default:
		s.ahead = limit // no more attempts in this segment; some zeros may exist
	}
}

// CutZeros durably truncates the file after its last batch, and frees preallocated blocks. A later
// leader relies on that, because it counts every byte of all segments but the last. The committer
// calls it before it creates the next segment's file, which a recovery point reaches only after its
// first commit.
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
	if extender, can := unwrapped(file).(vfs.Extender); can && !s.cutEarly.Load() {
		err = extender.Truncate(s.Written)
	}
	if err == nil {
		err = file.Sync()
	}
	if err != nil {
		return s.WrapError("cut zeros off", err)
	}
	s.ahead = s.Written
	s.allocated = 0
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
	if extender, can := unwrapped(file).(vfs.Extender); can && extender.Truncate(s.Size) == nil {
		s.cutEarly.Store(true)
	}
}
