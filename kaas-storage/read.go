package storage

// A read returns a Section, which is a range of bytes in one file, and keeps that file open until
// it is released. Partition.Read chooses between the remote store, a background load and the local
// files. A local read passes through these functions, each with one concern:
//
//   - readFiles deals with files that retention or compaction removes during the read.
//   - readChecked verifies the batches, and leaves out a mirror's fillers; see readcheck.go.
//   - read checks the bounds of the log, and finds the segment.
//   - readSegment finds the bytes in that segment.

import (
	"errors"
	"fmt"
	"io"
	"math"
	"sort"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// ReadOptions bound one read.
type ReadOptions struct {
	// MaxBytes limits the section. As in Kafka, it may end inside a batch, but it may also end
	// before that batch.
	MaxBytes int
	// AtLeastOneBatch returns the first batch whole, even if it is larger (KIP-74).
	AtLeastOneBatch bool
	// NoPartialFirstBatch returns no section if MaxBytes would cut the first batch. Kafka does so from
	// Fetch v3 on, and the Java consumer fails otherwise. AtLeastOneBatch takes precedence.
	NoPartialFirstBatch bool
	// Committed stops at the last stable offset (read_committed). Aborted batches are included; see
	// Section.Aborted.
	Committed bool
	// Pinned is the sum of Section.Pinned over the sections that the caller holds for the same
	// response. If it is not 0, Read returns ErrNotCached where the sections of all callers would
	// exceed a quarter of the remote cache.
	Pinned int64
	// Loads, if it is set, keeps Read from waiting for a file server.
	Loads *Loads
}

// limit returns the offset at which a read with these options must stop.
func (o ReadOptions) limit(bounds Offsets) int64 {
	if o.Committed {
		return bounds.LastStable
	}
	return bounds.HighWatermark
}

// errNothingFits ends a read whose limit allows nothing of the next batch. Unlike a nil section, it
// keeps the read from skipping to the next segment.
var errNothingFits = errors.New("the next batch exceeds the limit")

// cut returns the size of a section, given the bytes that are readable and those of its first batch.
func (o ReadOptions) cut(readable, first int64) int64 {
	size := min(readable, int64(max(o.MaxBytes, 0)), math.MaxInt32)
	switch {
	case o.AtLeastOneBatch:
		return max(size, first)
	case o.NoPartialFirstBatch && size < first:
		return 0
	}
	return size
}

// Read returns a section of one segment. It begins with the batch that contains offset, or with the
// next batch if compaction has removed that one, and ends at or before the high watermark or the
// last stable offset. It is nil for an offset from that bound up to the log end. Read works until
// the partition is closed, even after the leadership has ended, because records below the high
// watermark never change. A mirror's fillers are left out, like batches that compaction has removed.
//
// The section is also nil if the options allow nothing of the first batch.
//
// Each batch is verified, also one that MaxBytes cuts. The section ends before a damaged batch, which
// Damage then reports, and a read that begins with that batch fails.
//
// Read never waits for the remote store; see ReadWait. For a file server, see Loads.
//
// Errors: ErrOffsetOutOfRange, ErrClosed, ErrFenced (another leader took over while the idle files
// were closed), *StorageError, *CorruptionError, ErrNotCached, ErrRemote.
func (p *Partition) Read(offset int64, o ReadOptions) (*Section, error) {
	for {
		if p.isRemote(offset) {
			section, afterGap, err := p.tier.reader.read(offset, o)
			if afterGap == 0 { // there is no gap
				return section, err
			}
			offset = afterGap // the remote segments have a gap at offset
			continue
		}
		// Records that a file server would have to send are loaded in the background.
		if s := p.loader.coldSegment(offset, o); s != nil {
			return p.loader.read(&p.loader.files, s, offset, o)
		}
		section, err := p.readFiles(offset, o, p.read)
		if errors.Is(err, ErrNotCached) {
			continue // local retention has just removed the file, so offset is now remote
		}
		return section, err
	}
}

// readFiles is the blocking read of the local files. It repeats the read if a file is gone because
// its segment was replaced meanwhile. ErrNotCached means that local retention, which removes the
// local files of uploaded segments, has passed the offset.
func (p *Partition) readFiles(offset int64, o ReadOptions, locate locateFunc) (*Section, error) {
	for {
		section, segments, err := p.readChecked(offset, o, locate)
		// If local retention has removed the file of offset during the read, the section may be from
		// a later file, and would skip records.
		if p.isRemote(offset) {
			if section != nil {
				section.Release()
			}
			return nil, ErrNotCached
		}
		if errors.Is(err, errNothingFits) {
			return nil, nil
		}
		if section != nil {
			section.partition = p
			section.from = offset
		}
		if err == nil {
			p.noteRead(section)
		}
		replaced := logdir.IsGone(err) && segments != p.segments.Load()
		if !replaced {
			return section, p.failedRead(p.readError(offset, err))
		}
	}
}

// isRemote reports whether offset must be read from the remote store instead of the local files.
func (p *Partition) isRemote(offset int64) bool { return offset < p.tier.view.Load().RemoteEnd() }

// locateFunc is Partition.read, or a function that wraps it.
type locateFunc func(offset int64, o ReadOptions) (*Section, *[]*segment.Segment, error)

// read returns the first local section at or after offset, unverified, or nil. It also returns the
// list of segments that it used, so that the caller can tell whether a missing file has been
// replaced since.
func (p *Partition) read(offset int64, o ReadOptions) (*Section, *[]*segment.Segment, error) {
	bounds := p.Offsets()
	limit := o.limit(bounds)
	segments := p.segments.Load()
	// Retention raises the log start before it shortens the list. With an older log start, a read of
	// a deleted offset would skip to the first remaining segment without an error.
	bounds.LogStart = p.logStart.Load()
	switch {
	case offset < bounds.LogStart || offset > bounds.LogEnd:
		return nil, nil, fmt.Errorf("offset %d is not in [%d, %d]: %w", offset, bounds.LogStart, bounds.LogEnd, ErrOffsetOutOfRange)
	case offset >= limit:
		return nil, nil, nil
	}
	closePassed(*segments, offset)
	for _, s := range segment.From(*segments, offset) {
		if s.Base >= limit {
			break
		}
		section, err := readSegment(s, offset, limit, o)
		if section != nil {
			section.more = section.more || s.End.Load() < limit // readable records follow the section
			return section, segments, nil
		}
		if err != nil {
			return nil, segments, err
		}
	}
	// Nothing was found below the limit. If the limit has risen meanwhile, compaction may have
	// replaced those records by later ones, so the read is repeated.
	if o.limit(p.Offsets()) > limit {
		return p.read(offset, o)
	}
	return nil, segments, nil
}

// closePassed closes the files of the segment that ends at offset, unless they are in use. Idle
// files are otherwise closed only after about two seconds, in which a consumer that catches up can
// pass many segments.
func closePassed(segments []*segment.Segment, offset int64) {
	i := sort.Search(len(segments), func(i int) bool { return segments[i].End.Load() >= offset })
	if i < len(segments)-1 && segments[i].End.Load() == offset {
		for _, file := range segments[i].Files() {
			file.CloseUnused()
		}
	}
}

// unlessReplaced runs look, which reads the files of the current segments. It repeats look if one
// of them was replaced meanwhile, or removed by a new log start. Any other error goes through
// failedRead, which records damage and may end the leadership.
func (p *Partition) unlessReplaced(look func() error) error {
	for {
		segments := p.segments.Load()
		err := look()
		replaced := logdir.IsGone(err) && segments != p.segments.Load()
		if !replaced {
			return p.failedRead(err)
		}
	}
}

// readError explains a file that has gone: the log start passed it, or the partition was closed.
func (p *Partition) readError(offset int64, err error) error {
	if !logdir.IsGone(err) {
		return err
	}
	if start := p.logStart.Load(); offset < start {
		return belowLogStart(offset, start)
	}
	if ended := p.Err(); errors.Is(ended, ErrClosed) {
		return ended
	}
	return err
}

// readSegment returns the section of s that begins at offset, or nil if s has no batch at or after
// offset that readers may see. limit is the offset at which the read must stop: one where a batch
// begins, or the log start.
//
// A section takes over the reference that s.Log.Acquire has returned. Every other path releases it.
func readSegment(s *segment.Segment, offset, limit int64, o ReadOptions) (*Section, error) {
	if s.End.Load() <= offset {
		return nil, nil
	}
	file, err := s.Log.Acquire()
	if err != nil {
		return nil, s.WrapError("open segment", err)
	}
	if section := readCached(s, file, offset, limit, o); section != nil {
		return section, nil
	}
	at, first, err := s.Locate(file, offset)
	if err != nil {
		s.Log.Release()
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		return nil, err
	}
	left, err := s.Readable(file, limit, o.Committed)
	if err != nil {
		s.Log.Release()
		return nil, err
	}
	left -= at.Position // Readable counts from the start of the file
	if left <= 0 {
		s.Log.Release()
		return nil, nil // compaction has removed every batch from offset to limit
	}
	size := o.cut(left, first)
	if size <= 0 {
		s.Log.Release()
		return nil, errNothingFits
	}
	return &Section{segment: s, file: file, offset: at.Position, size: size, first: first, end: at.Next, more: size < left}, nil
}

func belowLogStart(offset, start int64) error {
	return fmt.Errorf("offset %d is below the log start %d: %w", offset, start, ErrOffsetOutOfRange)
}

// AbortedTransaction is an aborted transaction in this partition. A read_committed consumer skips
// its batches.
// Its fields are listed at [segment.AbortedTransaction].
type AbortedTransaction = segment.AbortedTransaction

// AbortedIn lists the aborted transactions that overlap the offsets [from, to), ordered by marker
// (Kafka's collectAbortedTransactions). Pass the bounds of a Read with ReadOptions.Committed:
// transactions after the last stable offset are undecided. Call it before releasing that section,
// because compaction may then drop the entries. It works for as long as Read does.
//
// Errors: ErrOffsetOutOfRange, ErrClosed, *StorageError, *CorruptionError; ErrNotCached for offsets
// that only the remote store has. Section.Aborted works for both tiers.
func (p *Partition) AbortedIn(from, to int64) ([]AbortedTransaction, error) {
	var found []AbortedTransaction
	err := p.unlessReplaced(func() (err error) {
		found, err = segment.AbortedIn(*p.segments.Load(), max(from, p.logStart.Load()), to)
		return err
	})
	// The range must not reach into the offsets that only the store has. That is checked after the
	// search, which has missed any file that local retention removed meanwhile.
	if v := p.tier.current(); max(from, v.LogStart) < min(to, v.RemoteEnd()) {
		return nil, fmt.Errorf("offset %d has no local transaction index: %w", from, ErrNotCached)
	}
	if err != nil {
		return nil, p.readError(from, err)
	}
	return found, nil
}
