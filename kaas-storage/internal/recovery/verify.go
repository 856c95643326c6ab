package recovery

import (
	"errors"
	"fmt"
	"io"
	"math"
	"path"

	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A verification has two phases. First a verifier walks every segment, and compares its
// batches with the manifest, with the two sparse indexes (indexCheck) and with the transaction
// index. It reports damage below the recovery point and goes on. At the first invalid batch in the
// tail it stops, because that may be a torn write. Then walkTail reads the tail as a takeover
// would, and so decides whether it is torn or damaged.

// Finding is an irregularity that Verify has found.
type Finding struct {
	File   string `json:"file"`
	Offset int64  `json:"offset"` // byte position in the file; -1 for the whole file
	What   string `json:"what"`
	// Damage means that the log differs from what was written. Otherwise the finding is a normal
	// result of a crash or of a running leader.
	Damage bool `json:"damage"`
}

// Verify reads the whole log and reports its findings; see logtool.Inspection.Verify.
func (l *View) Verify(report func(Finding)) error {
	v := &verifier{log: l, report: report, next: -1}
	for _, s := range l.Segments {
		if err := v.segment(s); err != nil {
			return err
		}
		if v.ended {
			break
		}
	}
	m := l.Manifest
	// The files must reach the recovery point, unless no offset below that needs a local file.
	if v.next < m.RecoveryPoint && m.RecoveryPoint > m.FirstLocal() {
		v.damagedf(logdir.ManifestName(m.Epoch), -1, "the log ends at offset %d, below the recovery point %d", max(v.next, 0), m.RecoveryPoint)
	}
	// An invalid batch in the tail can be a torn write or damage. A takeover's rules decide which.
	err := l.walkTail()
	if damage := (*logdir.CorruptionError)(nil); errors.As(err, &damage) {
		if damage.Dir != l.Dir.Path() {
			damage.File = path.Join(damage.Dir, damage.File)
		}
		v.damagedf(damage.File, damage.Offset, "%s", damage.Cause)
		return nil
	}
	if err == nil && v.torn != nil {
		report(*v.torn)
	}
	return err
}

// VerifySegment reads one segment; see logtool.Inspection.VerifySegment.
func (l *View) VerifySegment(index int, report func(Finding)) error {
	s := l.Segments[index]
	v := &verifier{log: l, report: report, next: s.Base}
	err := v.segment(s)
	if err == nil && v.torn != nil {
		report(*v.torn)
	}
	return err
}

// walkTail reads what a takeover would copy, and returns the error at which that takeover would
// stop. It fences nothing and writes nothing.
func (l *View) walkTail() (err error) {
	if err := MissedManifest(l.Dir, l.Names, l.Manifest.Epoch); err != nil {
		return err
	}
	var journaled journal.Records
	if named := l.Manifest.Journal; named != nil && l.Journals != nil {
		err := peekJournal(l.Journals, named.Name, func(index *journal.Index) (err error) {
			journaled, err = index.Read(named.Partition, int32(l.Manifest.Epoch), l.Manifest.RecoveryPoint)
			return err
		})
		if errors.Is(err, journal.ErrFutureVersion) {
			err = fmt.Errorf("%w: %w", err, logdir.ErrFutureVersion)
		}
		if err != nil {
			return err
		}
	}
	walk := newTailWalk(l.Dir, l.Manifest, l.Names, func([]byte) error { return nil })
	if err := walk.segments(); err != nil {
		return err
	}
	return walk.finish(journaled)
}

// verifier walks the log in order.
type verifier struct {
	log    *View
	report func(Finding)
	next   int64    // offset that the next batch begins at; -1 before the first
	ended  bool     // it has met an invalid batch after the recovery point
	torn   *Finding // reports that batch, unless it turns out to be damage
}

func (v *verifier) damagedf(file string, offset int64, format string, values ...any) {
	v.report(Finding{file, offset, fmt.Sprintf(format, values...), true})
}

// segment checks that s continues the log, and then checks its batches and indexes. The error is
// that of a failed read; findings go to v.report.
func (v *verifier) segment(s *segment.Segment) error {
	name := s.Log.Name.String()
	m := v.log.Manifest
	own := s.Epoch == m.Epoch
	switch {
	case v.next < 0 && s.Base <= max(m.FirstLocal(), m.OwnFirst): // the first segment
	case v.next == s.Base: // it continues the one before
	case own && s.Base > m.RecoverySegment: // a gap in the tail, which a crash can leave
		v.tailEnds(name, -1, fmt.Sprintf("begins at offset %d, the log before it ends at %d", s.Base, v.next))
		return nil
	default:
		v.damagedf(name, -1, "begins at offset %d, the log before it ends at %d", s.Base, v.next)
	}
	v.next = s.Base
	file, err := logdir.OpenDirect(v.log.Dir, name)
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer file.Close()
	offsets, times, err := v.openIndexes(s)
	if err != nil {
		return err
	}
	if err := v.batches(s, file, offsets, times); err != nil || v.ended {
		return err
	}
	offsets.finish(v)
	times.finish(v)
	if end := s.End.Load(); end != segment.OpenEnd && v.next != end {
		// A compacted file may end early, because compaction may have removed its last records.
		if v.next > end || !s.Compacted() {
			v.damagedf(name, s.Size, "ends at offset %d, the chain says %d", v.next, end)
		}
		v.next = end
	}
	return v.aborted(s)
}

// batches walks one file up to its valid bytes.
func (v *verifier) batches(s *segment.Segment, file vfs.File, offsets, times *indexCheck) error {
	name := s.Log.Name.String()
	var failed error
	s.Walk(file, func(placed segment.PlacedBatch, err error) bool {
		if err == nil {
			err = v.wrong(s, placed)
		}
		corrupt := (*logdir.CorruptionError)(nil)
		switch {
		case err == nil:
		case !errors.As(err, &corrupt):
			failed = err
			return false
		case v.isInTail(s, placed.Position):
			v.tailEnds(name, placed.Position, corrupt.Cause)
			return false
		default:
			v.damagedf(name, placed.Position, "%s", corrupt.Cause)
			if placed.Batch == nil {
				return false // the position of the next batch is unknown
			}
		}
		b := placed.Batch
		relative := uint32(b.LastOffset() - s.Base)
		offsets.pass(v, placed.Position, relative)
		times.pass(v, segment.RecordTimestamp(b), relative)
		v.next = b.LastOffset() + 1
		return true
	})
	return failed
}

// wrong returns a *CorruptionError if a batch has a wrong checksum, offset or leader epoch. The
// checksum covers neither of the other two. The manifest knows the epochs only of offsets below the
// recovery point.
func (v *verifier) wrong(s *segment.Segment, placed segment.PlacedBatch) error {
	b := placed.Batch
	m := v.log.Manifest
	switch {
	case !b.ValidCRC():
		return s.Corrupt(placed.Position, "checksum of the batch is wrong")
	case b.BaseOffset() < v.next, b.BaseOffset() > v.next && !s.Compacted():
		return s.Corrupt(placed.Position, fmt.Sprintf("batch begins at offset %d instead of %d", b.BaseOffset(), v.next))
	case b.LastOffset() >= m.FirstLocal() && b.LastOffset() < m.RecoveryPoint:
		if known := m.LeaderEpochs.At(b.LastOffset()); known != logdir.Epoch(b.LeaderEpoch()) {
			return s.Corrupt(placed.Position, fmt.Sprintf("batch has leader epoch %d, the manifest says %d", b.LeaderEpoch(), known))
		}
	}
	return nil
}

// isInTail reports whether a position is in the tail. The tail counts only as far as it
// is valid, and its writer may still be appending to it.
func (v *verifier) isInTail(s *segment.Segment, position int64) bool {
	m := v.log.Manifest
	return s.Epoch == m.Epoch && (s.Base > m.RecoverySegment || (s.Base == m.RecoverySegment && position >= m.Recovery.ValidBytes))
}

// tailEnds stops the walk at an invalid place in the tail. The finding is kept in v.torn, because
// walkTail may yet show that it is damage.
func (v *verifier) tailEnds(file string, position int64, what string) {
	v.ended = true
	v.torn = &Finding{file, position, fmt.Sprintf("the log ends here, at offset %d: %s", max(v.next, 0), what), false}
}

// aborted checks the transaction index of a segment. Reads can do without a sparse index, but not
// without this one, so missing entries are damage too.
func (v *verifier) aborted(s *segment.Segment) error {
	name := s.Transactions.Name.String()
	entries, err := readEntries(v.log.Dir, name, segment.AbortedEntrySize, s.Aborted.Stored)
	if err != nil {
		return s.WrapError("read transaction index", err)
	}
	if int64(len(entries)) < s.Aborted.Stored {
		v.damagedf(name, -1, "holds %d entries of %d that were durable", len(entries), s.Aborted.Stored)
	}
	defer s.Transactions.CloseUnused()
	// This compares the index with the manifest's checksum. A short index was already reported
	// above.
	if damage := logdir.AsDamage(s.VerifyAborted()); damage != nil && int64(len(entries)) == s.Aborted.Stored {
		v.damagedf(name, -1, "%s", damage.Cause)
	}
	last := int64(-1)
	for number, entry := range entries {
		at := int64(number) * segment.AbortedEntrySize
		a, err := segment.DecodeAborted(entry)
		switch {
		case err != nil:
			v.damagedf(name, at, "%v", err)
		case a.LastOffset < s.Base || a.LastOffset >= v.next || a.LastOffset <= last:
			v.damagedf(name, at, "marker at offset %d is not in the segment, or out of order", a.LastOffset)
		}
		last = a.LastOffset
	}
	return nil
}

// readEntries reads up to count entries of size bytes each from an index file. It returns fewer if
// the file is short, and none if the file is missing.
func readEntries(dir vfs.Dir, name string, size, count int64) ([][]byte, error) {
	if count == 0 {
		return nil, nil
	}
	file, err := logdir.OpenDirect(dir, name)
	if logdir.IsGone(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	bytes, err := file.Size()
	if err != nil {
		return nil, err
	}
	data := make([]byte, min(count, bytes/size, math.MaxInt32/size)*size)
	if n, err := file.ReadAt(data, 0); n < len(data) && err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	entries := make([][]byte, 0, int64(len(data))/size)
	for at := int64(0); at < int64(len(data)); at += size {
		entries = append(entries, data[at:at+size])
	}
	return entries, nil
}

// indexCheck follows the batches of a segment with the entries of one of its indexes. A sparse
// index may omit any batch, but each of its entries must be correct.
type indexCheck struct {
	file    string
	size    int64 // of one entry, in bytes
	entries []indexedBatch
	next    int // the first entry that has not been checked
	// newest is set for a time index, whose entries have the largest timestamp up to their batch.
	// Those of an offset index have the batch's own position.
	newest  bool
	largest int64 // the value that an entry for the current batch must have
	any     bool  // a batch has set largest
}

// indexedBatch says that the batch whose last offset is base+relative has value.
type indexedBatch struct {
	value    int64
	relative uint32
}

// openIndexes reads the valid entries of a segment's offset index and time index into memory.
func (v *verifier) openIndexes(s *segment.Segment) (offsets, times *indexCheck, err error) {
	if err := s.MeasureIndexes(); err != nil {
		return nil, nil, err
	}
	stored := s.Index.Counts()
	offsets = &indexCheck{file: s.Offsets.Name.String(), size: segment.OffsetEntrySize}
	times = &indexCheck{file: s.Times.Name.String(), size: segment.TimeEntrySize, newest: true}
	found, err := readEntries(v.log.Dir, offsets.file, segment.OffsetEntrySize, stored.OffsetEntries)
	if err != nil {
		return nil, nil, s.WrapError("read index", err)
	}
	for _, b := range found {
		e := segment.DecodeOffsetEntry(b)
		offsets.entries = append(offsets.entries, indexedBatch{int64(e.Position), e.Relative})
	}
	if found, err = readEntries(v.log.Dir, times.file, segment.TimeEntrySize, stored.TimeEntries); err != nil {
		return nil, nil, s.WrapError("read time index", err)
	}
	for _, b := range found {
		e := segment.DecodeTimeEntry(b)
		times.entries = append(times.entries, indexedBatch{e.Timestamp, e.Relative})
	}
	return offsets, times, nil
}

// pass advances the check past one batch, and checks the entries up to that batch's last offset. It
// must be called for each batch, in order. value is the batch's position or timestamp, and relative
// is its last offset minus the segment's base.
func (c *indexCheck) pass(v *verifier, value int64, relative uint32) {
	if !c.newest || !c.any || value > c.largest {
		c.largest = value
		c.any = true
	}
	for c.next < len(c.entries) && c.entries[c.next].relative <= relative {
		switch e := c.entries[c.next]; {
		case e.relative < relative:
			c.wrong(v, "no batch ends at its offset, or the entries are out of order")
		case e.value != c.largest:
			c.wrong(v, fmt.Sprintf("says %d, it is %d", e.value, c.largest))
		}
		c.next++
	}
}

// finish is called after the last batch. An entry that is left names an offset that the segment
// lacks.
func (c *indexCheck) finish(v *verifier) {
	if c.next < len(c.entries) {
		c.wrong(v, "speaks of offsets behind the segment's end")
	}
}

func (c *indexCheck) wrong(v *verifier, what string) {
	v.damagedf(c.file, int64(c.next)*c.size, "entry %d %s", c.next, what)
}
