package reader

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Run is consecutive verified batches of one file. Its bytes may be retained.
type Run struct {
	Segment *segment.Segment
	Omitted int // how many batches Committed has left out

	position int64 // of data in the file
	data     []byte
	end      int64                        // offset after the last batch
	aborted  []segment.AbortedTransaction // by producer, then by marker
	visited  int64                        // last offset of the last batch that Committed has yielded, or -1
}

// End returns the offset after the last batch.
func (r *Run) End() int64 { return r.end }

// Committed yields the batches with their positions in the file, except for the records of aborted
// transactions. The first batch may begin below the offset that was asked for.
func (r *Run) Committed(yield func(position int64, b batch.Batch) bool) {
	for at := int64(0); at < int64(len(r.data)); {
		size := segment.BatchSize(r.data[at:])
		if b := batch.Batch(r.data[at : at+size : at+size]); r.isAborted(b) {
			r.Omitted++
		} else if r.visited = b.LastOffset(); !yield(r.position+at, b) {
			return
		}
		at += size
	}
}

func (r *Run) isAborted(b batch.Batch) bool {
	if len(r.aborted) == 0 || !b.Transactional() || b.Control() {
		return false
	}
	i, _ := slices.BinarySearchFunc(r.aborted, segment.AbortedTransaction{ProducerID: b.ProducerID(), LastOffset: b.LastOffset()}, byProducer)
	return i < len(r.aborted) && r.aborted[i].ProducerID == b.ProducerID() && r.aborted[i].FirstOffset <= b.LastOffset()
}

func byProducer(a, b segment.AbortedTransaction) int {
	return cmp.Or(cmp.Compare(a.ProducerID, b.ProducerID), cmp.Compare(a.LastOffset, b.LastOffset))
}

// errBreak means that the caller has left its range loop.
var errBreak = errors.New("range stopped")

// runs yields the runs from an offset to the view's end. An offset above the end is no error: a
// fenced leader's last manifest can reach further than its successor's first.
func (v *view) runs(from int64) iter.Seq2[*Run, error] {
	return func(yield func(*Run, error) bool) {
		if err := v.readFrom(from, yield); err != nil && !errors.Is(err, errBreak) {
			yield(nil, err)
		}
	}
}

func (v *view) readFrom(from int64, yield func(*Run, error) bool) error {
	bounds := v.bounds()
	switch {
	case from < bounds.Start:
		return fmt.Errorf("offset %d is below the log start %d: %w", from, bounds.Start, logdir.ErrOffsetOutOfRange)
	case from >= bounds.End:
		return nil
	case from < bounds.LocalStart:
		return fmt.Errorf("offset %d is only in the remote store, and the first local offset is %d: %w", from, bounds.LocalStart, notLocalError{})
	}
	if err := v.findSegments(); err != nil {
		return err
	}
	for _, s := range segment.From(v.segments, from) {
		if s.Base >= bounds.End {
			break
		}
		if err := v.readSegment(s, max(from, s.Base), bounds.End, yield); err != nil {
			return v.blameMissing(s, err)
		}
		s.Close()
	}
	return nil
}

// blameMissing corrects the error of a segment that seems to end early, if an index shows that another
// one followed it.
func (v *view) blameMissing(s *segment.Segment, err error) error {
	damage, is := errors.AsType[*logdir.CorruptionError](err)
	if !is || damage.File != s.Log.Name.String() || damage.Offset != s.Size || s.Size == 0 || s.Compacted() {
		return err
	}
	for _, name := range v.names.Segments {
		if name.Epoch == s.Epoch && name.Generation == 0 && name.Base > s.Base && name.Base < s.End.Load() {
			name.Suffix = logdir.LogSuffix
			return logdir.MissingSegment(v.dir, name)
		}
	}
	return err
}

// notLocalError matches ErrRemote, whose text would speak of a failure.
type notLocalError struct{}

func (notLocalError) Error() string        { return "read earlier records through the log's leader" }
func (notLocalError) Is(target error) bool { return target == logdir.ErrRemote }

func (v *view) readSegment(s *segment.Segment, from, end int64, yield func(*Run, error) bool) error {
	file, err := logdir.OpenDirect(v.dir, s.Log.Name.String())
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer file.Close()
	c := cursor{segment: s, file: file, epochAt: v.manifest.LeaderEpochs.At, end: min(end, s.End.Load())}
	c.at, c.size, err = s.Locate(file, from)
	if errors.Is(err, io.EOF) {
		return nil // compaction has removed the rest
	} else if err != nil {
		return err
	}
	for c.at.Position < s.Size && c.at.Next < c.end {
		run, transactional, err := c.read(v.readSize)
		if err != nil {
			return err
		}
		v.readSize = min(max(4*v.readSize, minRunBytes), maxRunBytes)
		if run == nil {
			break
		}
		if transactional {
			// From the same view: a later compaction may have dropped both the records and their entry.
			if run.aborted, err = segment.AbortedIn(v.segments, from, run.end); err != nil {
				return err
			}
			slices.SortFunc(run.aborted, byProducer)
		}
		from = run.end
		if !yield(run, nil) {
			return errBreak
		}
	}
	if c.at.Next < c.end && !s.Compacted() {
		return s.EndsEarly(c.at.Position, c.at.Next, c.end)
	}
	return nil
}

// The first read takes one batch, because many callers want no more. The next ones grow within these
// sizes, unless the next batch is large.
const minRunBytes, maxRunBytes = 16 << 10, 256 << 10

// cursor reads a segment's batches below the offset end.
type cursor struct {
	segment *segment.Segment
	file    vfs.File
	epochAt segment.EpochAt
	at      segment.Place // of the next batch
	size    int64         // of that batch, or 0 if that is unknown
	end     int64
}

// read returns the intact batches that one read brings, or nil if the next one is beyond the end.
// Damage is reported when it comes first, so that all batches before it are returned.
func (c *cursor) read(want int64) (run *Run, transactional bool, err error) {
	s := c.segment
	if c.size >= want/4 { // most of a second batch would be read twice
		want = c.size + batch.HeaderSize
	}
	position := c.at.Position
	data := make([]byte, min(want, s.Size-position))
	n, readErr := c.file.ReadAt(data, position)
	rest := data[:n]
	for c.at.Next < c.end {
		var b batch.Batch
		b, err = c.check(rest)
		if err != nil || b.BaseOffset() >= c.end {
			break
		}
		rest = rest[len(b):]
		c.at = c.at.After(b)
		transactional = transactional || b.Transactional()
	}
	c.size = 0
	if len(rest) >= batch.HeaderSize {
		c.size = segment.BatchSize(rest)
	}
	switch taken := c.at.Position - position; {
	case taken > 0:
		return &Run{Segment: s, position: position, data: data[:taken], end: c.at.Next, visited: -1}, transactional, nil
	case !errors.Is(err, batch.ErrTruncated):
		return nil, false, err
	case n < len(data):
		return nil, false, s.ReadFailed(position, logdir.OrUnexpectedEOF(readErr))
	case c.size == 0 || position+c.size > s.Size:
		return nil, false, s.Corrupt(position, segment.BrokenBatch)
	}
	return c.read(want) // with the size of the first batch
}

// check returns the first batch of data, which begins at the cursor. batch.ErrTruncated means that
// data ends too early to check it.
func (c *cursor) check(data []byte) (batch.Batch, error) {
	s := c.segment
	b, following, err := batch.Next(data)
	if errors.Is(err, batch.ErrTruncated) {
		return nil, err
	} else if err != nil {
		return nil, s.ReadFailed(c.at.Position, err)
	}
	if s.Compacted() && len(following) < batch.HeaderSize && c.at.Position+int64(len(data)) < s.Size {
		return nil, batch.ErrTruncated
	}
	return b, s.CheckBatch(b, following, c.at, c.epochAt)
}
