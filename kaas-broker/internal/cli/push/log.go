package push

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

const (
	minFetchBytes = 16 << 10
	maxFetchBytes = 1 << 20
	aclRead       = "Read on the topic"
)

// log is a partition in one of the clusters.
type log struct {
	cluster *cluster
	topicRef
	partition int32
}

// span is a log with the offsets that can be read: from its start to its last stable offset.
type span struct {
	log
	start, stable int64
}

// record is a committed record.
type record struct {
	batch.Record
	offset, timestamp int64
	batch             batch.Batch
}

func (r record) equal(other record) bool {
	return r.timestamp == other.timestamp && equalBytes(r.Key, other.Key) && equalBytes(r.Value, other.Value) &&
		slices.EqualFunc(r.Headers, other.Headers, func(a, b batch.Header) bool { return a.Key == b.Key && equalBytes(a.Value, b.Value) })
}

// equalBytes tells null from empty, as compaction does.
func equalBytes(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// offset is ListOffsets. It returns -1 if no record is as new as the timestamp.
func (l log) offset(ctx context.Context, v view, timestamp int64) (int64, error) {
	offset, err := l.cluster.offsets[v].do(ctx, l, timestamp)
	return offset, l.cluster.explain(err, aclRead)
}

func (l log) span(ctx context.Context) (s span, err error) {
	s.log = l
	if s.start, err = l.offset(ctx, replicated, earliest); err == nil {
		s.stable, err = l.offset(ctx, committed, latest)
	}
	return s, err
}

// chunk is the result of one fetch.
type chunk struct {
	from, next int64
	batches    []batch.Batch // without markers and aborted batches
	bytes      int
	// removed means that some offsets are in no batch, or that a batch has lost records.
	removed bool
}

// records ranges over the records from the chunk's first offset on.
func (c *chunk) records(yield func(record, error) bool) {
	for _, b := range c.batches {
		for r, err := range b.Records(nil, batch.SiteTool, 0) {
			if err != nil {
				yield(record{}, refusef("the batch at offset %d cannot be read: %w", b.BaseOffset(), err))
				return
			}
			offset, timestamp := b.BaseOffset()+int64(r.OffsetDelta), b.BaseTimestamp()+r.TimestampDelta
			if b.AppendTime() {
				timestamp = b.MaxTimestamp()
			}
			if offset >= c.from && !yield(record{r, offset, timestamp, b}, nil) {
				return
			}
		}
	}
}

// reader fetches from one log. Its fetches grow during a backlog, and shrink at the log's end.
type reader struct {
	log   log
	bytes int
}

func (l log) reader() *reader { return &reader{l, minFetchBytes} }

// read fetches at an offset below stable. The chunk is empty if its first batch has not fitted.
func (r *reader) read(ctx context.Context, from, stable int64) (*chunk, error) {
	response, err := r.log.cluster.fetches.do(ctx, r.log, fetchQuery{from, int32(r.bytes)})
	if errors.Is(err, kerr.OffsetOutOfRange) {
		return nil, retryf("%s no longer has offset %d", r.log.cluster.name, from)
	} else if err != nil {
		return nil, r.log.cluster.explain(err, aclRead)
	}
	c, err := parseChunk(response, from)
	switch {
	case err != nil:
		return nil, refusef("%s has an unreadable batch at offset %d: %w", r.log.cluster.name, c.next, err)
	case c.next >= stable:
		r.bytes = min(max(2*c.bytes, minFetchBytes), maxFetchBytes)
	case c.next > from:
		r.bytes = max(min(4*r.bytes, maxFetchBytes), min(c.bytes, copyBudget))
	case r.bytes < copyBudget:
		r.bytes = min(4*r.bytes, copyBudget)
	default: // a broker returns a larger batch only for the first partition of a request
		return nil, retryf("%s returns no batch at offset %d", r.log.cluster.name, from)
	}
	return c, nil
}

// parseChunk drops what a read_committed consumer drops.
func parseChunk(response *kmsg.FetchResponseTopicPartition, from int64) (*chunk, error) {
	c, aborted, aborting := &chunk{from: from, next: from}, response.AbortedTransactions, map[int64]bool{}
	slices.SortFunc(aborted, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	for rest := response.RecordBatches; ; {
		b, after, err := batch.Next(rest)
		switch {
		case errors.Is(err, batch.ErrTruncated):
			return c, nil
		case err != nil:
			return c, err
		case !b.ValidCRC():
			return c, errors.New("its checksum is wrong")
		}
		c.removed = c.removed || b.BaseOffset() > c.next || b.Count() <= b.LastOffsetDelta()
		rest, c.next, c.bytes = after, max(c.next, b.LastOffset()+1), c.bytes+len(b)
		for ; len(aborted) > 0 && aborted[0].FirstOffset <= b.LastOffset(); aborted = aborted[1:] {
			aborting[aborted[0].ProducerID] = true
		}
		if b.Control() {
			if marker, is, err := b.Marker(nil); err != nil {
				return c, err
			} else if is && !marker.Commit {
				delete(aborting, b.ProducerID())
			}
		} else if !b.Transactional() || !aborting[b.ProducerID()] {
			c.batches = append(c.batches, b)
		}
	}
}

// chunks ranges over the fetches that cover the offsets from and below to, as far as the span has
// them.
func (s span) chunks(ctx context.Context, from, to int64) iter.Seq2[*chunk, error] {
	return func(yield func(*chunk, error) bool) {
		for r, from := s.reader(), max(from, s.start); from < min(to, s.stable); {
			c, err := r.read(ctx, from, s.stable)
			if !yield(c, err) || err != nil {
				return
			}
			from = c.next
		}
	}
}

// scan visits the records with offsets from and below to, until visit returns false.
func (s span) scan(ctx context.Context, from, to int64, visit func(record) bool) error {
	for c, err := range s.chunks(ctx, from, to) {
		if err != nil {
			return err
		}
		for r, err := range c.records {
			if err != nil || r.offset >= min(to, s.stable) || !visit(r) {
				return err
			}
		}
	}
	return nil
}

// first returns the first record at or after an offset, or nil.
func (s span) first(ctx context.Context, from int64) (first *record, _ error) {
	err := s.scan(ctx, from, s.stable, func(r record) bool {
		first = &r
		return false
	})
	return first, err
}

// last returns the last record, or nil. Any number of markers and aborted records may follow it.
func (s span) last(ctx context.Context) (*record, error) {
	var (
		last  record
		found bool
	)
	for to, step := s.stable, int64(1); to > s.start; to, step = to-step, step*4 {
		err := s.scan(ctx, to-step, to, func(r record) bool {
			last, found = r, true
			return true
		})
		if err != nil || found {
			return &last, err
		}
	}
	return nil, nil
}
