package storage

// This file finds records by time. A log has up to two tiers: older segments in the remote store,
// which tier.reader searches, and the local segments, which are searched here. A local search
// narrows down in steps: firstSince picks a segment, searchSegment a position in it, searchFrom a
// batch, and searchRecords a record.

import (
	"cmp"
	"context"
	"errors"
	"io"
	"runtime"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// TimestampOffset is a record found by its timestamp. Offset -1 means that there is none.
type TimestampOffset struct {
	Offset      int64
	Timestamp   int64 // of that record, ms since 1970
	LeaderEpoch Epoch
}

var noRecord = TimestampOffset{Offset: -1, Timestamp: batch.NoTimestamp, LeaderEpoch: NoEpoch}

// OffsetForTimestamp returns the first record from the log start to below limit whose timestamp is
// ms or later (Kafka's ListOffsets by time). limit is the high watermark or the last stable offset.
//
// It decodes the first batch whose largest timestamp is late enough, and counts that as
// batch.SiteTimestampLookup. If that batch cannot be decoded, exceeds batch.DefaultLimit
// uncompressed, or has no such record, the result is its first offset and its largest timestamp. A
// consumer that starts there misses nothing. The search goes on to another batch only after a
// control batch, or one that lies partly outside of the range and has no match within it.
//
// A volume runs 16 searches at a time, of which two may decode a batch. A search of remote
// segments waits for the store, and can fail with ErrRemote.
func (p *Partition) OffsetForTimestamp(ctx context.Context, ms, limit int64) (TimestampOffset, error) {
	return p.tier.reader.searchTiers(ctx, func(v manifest.TierView) (TimestampOffset, error) {
		if found, err := p.tier.reader.firstSince(ctx, v, ms, limit); err != nil || found.Offset >= 0 {
			return found, err
		}
		return p.searchLocal(ctx, ms, limit)
	})
}

// lookUp runs a search that reads files. If ctx ends first, lookUp returns, and the search stops
// before its next batch. The search keeps its place among the volume's searches until it has
// stopped. Otherwise clients that ask and disconnect could have any number of searches running at
// once.
//
// leave gives that place back. Engine.blocking calls it too after an error, in case the search has
// never started. It is safe to call twice.
func (p *Partition) lookUp(ctx context.Context, search func() (TimestampOffset, error)) (TimestampOffset, error) {
	leave, err := p.volume.EnterLookup(ctx)
	if err != nil {
		return noRecord, err
	}
	var found TimestampOffset
	err = p.engine.blocking(ctx, p.volume, func() error {
		defer leave()
		growStack()
		return p.unlessReplaced(func() (err error) {
			found, err = search()
			return err
		})
	}, leave)
	if err != nil {
		return noRecord, err
	}
	return found, nil
}

// growStack gives a new goroutine the 16 KiB of stack that a search needs. Otherwise the runtime
// doubles the stack three times in the search, and copying its many frames takes a third of the time.
//
//go:noinline
func growStack() {
	var frame [10 << 10]byte
	runtime.KeepAlive(&frame)
}

// MaxTimestampOffset returns the first record that has the largest timestamp of those from the log
// start to below limit (KIP-734, at the level of records).
func (p *Partition) MaxTimestampOffset(ctx context.Context, limit int64) (TimestampOffset, error) {
	// The first search finds only the largest timestamp of both tiers. The second finds its record.
	newest, err := p.tier.reader.searchTiers(ctx, func(v manifest.TierView) (TimestampOffset, error) {
		found, err := p.lookUp(ctx, func() (TimestampOffset, error) {
			timestamp, err := p.newestBelow(ctx, limit)
			return TimestampOffset{Offset: -1, Timestamp: timestamp}, err
		})
		if err == nil {
			found.Timestamp, err = p.tier.reader.raiseNewest(ctx, v, found.Timestamp, limit)
		}
		return found, err
	})
	if err != nil || newest.Timestamp == batch.NoTimestamp {
		return noRecord, err
	}
	return p.OffsetForTimestamp(ctx, newest.Timestamp, limit)
}

// firstSince is searchLocal by reading the files. Here and in the functions below, ms is
// the timestamp to find, and limit is the offset at which the search ends.
func (p *Partition) firstSince(ctx context.Context, ms, limit int64) (TimestampOffset, error) {
	segments := segment.From(*p.segments.Load(), p.logStart.Load())
	for i, s := range segments {
		// The last segment probably has the record, so a small one is read without asking its index.
		// The exception is an index whose answer is already in memory.
		skipIndex := i == len(segments)-1 && s.Small() && !s.Index.KnowsNewest()
		if !skipIndex {
			older, err := s.SurelyEndsBefore(ms)
			if err != nil {
				return noRecord, err
			}
			if older {
				continue
			}
		}
		found, err := p.searchSegment(ctx, s, ms, limit)
		if err != nil || found.Offset >= 0 {
			return found, err
		}
	}
	return noRecord, nil
}

// searchSegment searches one segment, from the offset that its time index suggests. A small segment
// is first searched whole, in memory. The files are closed afterwards, because a search of a log
// without time indexes opens every segment.
func (p *Partition) searchSegment(ctx context.Context, s *segment.Segment, ms, limit int64) (TimestampOffset, error) {
	defer p.doneWith(s)
	file, err := s.Log.Acquire()
	if err != nil {
		return noRecord, s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	start := p.logStart.Load()
	if s.Small() {
		buffer := takeReadBuffer()
		defer buffer.release()
		file = s.InMemory(file, buffer[:])
		if found, err := p.searchFrom(ctx, s, file, start, ms, limit); logdir.AsDamage(err) == nil {
			return found, err
		}
		// That search has met damage. One that begins where the index suggests may avoid it.
	}
	from, err := s.SeekTime(ctx, file, ms)
	if err != nil {
		return noRecord, err
	}
	start = max(start, from)
	return p.searchFrom(ctx, s, file, start, ms, limit)
}

// searchFrom goes through the batches from the offset start, and decodes each one whose largest
// timestamp is late enough until one yields a record. It also verifies the batches that it passes,
// because a wrong timestamp would hide their records.
func (p *Partition) searchFrom(ctx context.Context, s *segment.Segment, file vfs.File, start, ms, limit int64) (TimestampOffset, error) {
	from, _, err := s.Locate(file, start)
	if errors.Is(err, io.EOF) {
		return noRecord, nil
	}
	if err != nil {
		return noRecord, err
	}
	found := noRecord
	var failed error
	err = s.ScanChecked(file, from, p.loader.epochAt, func(header batch.Batch, at segment.Place) bool {
		failed = context.Cause(ctx)
		if failed != nil || header.BaseOffset() >= limit {
			return false
		}
		if header.MaxTimestamp() >= ms && header.Count() > 0 {
			found, failed = p.searchBatch(ctx, s, file, header, at.Position, ms, limit)
		}
		return failed == nil && found.Offset < 0 && header.LastOffset()+1 < limit
	})
	return found, errors.Join(err, failed)
}

// largestUnreserved is the size up to which a search reads a batch without memory from Options.Decompress.
// It allows for Kafka's default limit, and the number of searches is bounded.
const largestUnreserved = 2 << 20

// searchBatch reads the batch of a header from a byte position of the file, and searches its records. Its
// check has brought it into the page cache, so a search holds no memory while it waits for the file server.
func (p *Partition) searchBatch(ctx context.Context, s *segment.Segment, file vfs.File, header batch.Batch, position, ms, limit int64) (TimestampOffset, error) {
	size := segment.BatchSize(header)
	found := noRecord
	var damage, failed error
	if size <= largestUnreserved {
		buffer := takeReadBuffer()
		defer buffer.release()
		b, err := readBatch(s, file, position, buffer.sized(size))
		if err != nil {
			return noRecord, err
		}
		found, damage, failed = p.decodeAndSearch(ctx, b, ms, limit)
	} else {
		// A batch that exceeds the largest reservation is read all the same, as its append was. It then
		// has all of that memory, so no second one is read meanwhile.
		err := p.engine.options.Decompress(ctx, header, func(memory batch.Limit) (exceeded bool) {
			var b batch.Batch
			if b, failed = readBatch(s, file, position, make([]byte, size)); failed == nil {
				found, exceeded, damage = p.searchWithin(b, memory, ms, limit)
			}
			return exceeded
		})
		failed = cmp.Or(err, failed)
	}
	switch {
	case failed != nil:
		return noRecord, failed
	case damage != nil:
		return noRecord, s.Corrupt(position, damage.Error())
	}
	return found, nil
}

func readBatch(s *segment.Segment, file vfs.File, position int64, data []byte) (batch.Batch, error) {
	n, err := file.ReadAt(data, position)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, s.WrapError("read log", err)
	}
	b, _, err := batch.Next(data[:n])
	if err != nil {
		return nil, s.WrapError("read log", err)
	}
	return b, nil
}

// decodeAndSearch is searchWithin with memory from Options.Decompress, whose error is err.
func (p *Partition) decodeAndSearch(ctx context.Context, b batch.Batch, ms, limit int64) (found TimestampOffset, damage, err error) {
	err = p.engine.options.decompress(ctx, b, func(memory batch.Limit) (exceeded bool) {
		found, exceeded, damage = p.searchWithin(b, memory, ms, limit)
		return exceeded
	})
	if err != nil {
		return noRecord, nil, err
	}
	return found, damage, nil
}

// searchWithin is searchRecords. A batch that cannot be decoded is damage only if its checksum is wrong.
// Otherwise it is stored as its producer sent it.
func (p *Partition) searchWithin(b batch.Batch, memory batch.Limit, ms, limit int64) (_ TimestampOffset, exceeded bool, damage error) {
	found, err := p.searchRecords(b, memory, ms, limit)
	if err != nil && !b.ValidCRC() {
		return noRecord, false, err
	}
	return found, errors.Is(err, batch.ErrDecompressedSize), nil
}

// searchRecords returns the batch's first record whose timestamp is ms or later, from the log start
// to below limit. If the batch cannot be decoded or has no such record, the result stands for the
// whole batch, as OffsetForTimestamp describes. The error says why it cannot be decoded.
func (p *Partition) searchRecords(b batch.Batch, size batch.Limit, ms, limit int64) (TimestampOffset, error) {
	start := p.logStart.Load()
	if b.Control() {
		return noRecord, nil
	}
	whole := TimestampOffset{Offset: max(b.BaseOffset(), start), Timestamp: b.MaxTimestamp(), LeaderEpoch: Epoch(b.LeaderEpoch())}
	for record, err := range b.Records(p.engine.options.DecodeCounters, batch.SiteTimestampLookup, size) {
		if err != nil {
			return whole, err
		}
		offset := b.BaseOffset() + int64(record.OffsetDelta)
		timestamp := b.BaseTimestamp() + record.TimestampDelta
		if b.AppendTime() {
			timestamp = b.MaxTimestamp()
		}
		if timestamp >= ms && offset >= start && offset < limit {
			return TimestampOffset{Offset: offset, Timestamp: timestamp, LeaderEpoch: Epoch(b.LeaderEpoch())}, nil
		}
	}
	if b.BaseOffset() < start || b.LastOffset() >= limit {
		return noRecord, nil // the largest timestamp may belong to a record outside of the range
	}
	return whole, nil
}

// newestBelow returns the largest timestamp of the local batches from the log start to below the
// offset limit.
func (p *Partition) newestBelow(ctx context.Context, limit int64) (int64, error) {
	start := p.logStart.Load()
	newest := batch.NoTimestamp
	for _, s := range *p.segments.Load() {
		timestamp, err := s.NewestWithin(ctx, start, limit)
		p.doneWith(s)
		if err != nil {
			return 0, err
		}
		newest = max(newest, timestamp)
	}
	return newest, nil
}
