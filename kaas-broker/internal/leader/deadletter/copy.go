package deadletter

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// sectionBytes is how much of the source is read at once, unless a batch is larger.
	sectionBytes = 256 << 10
	// partBytes is how much is copied out of a batch at once. Each part decompresses it again.
	partBytes = 4 << 20
)

// copySection adds at least the next letter. A record that is deleted or unreadable gets one without
// key and value.
func (a *attempt) copySection(ctx context.Context) error {
	first := a.pending.next
	data, err := read(ctx, a.request.Log, first)
	if err != nil {
		return fmt.Errorf("read the records: %w", err)
	}
	for b, rest, cut := batch.Next(data); cut == nil && a.pending.more(); b, rest, cut = batch.Next(rest) {
		if b.LastOffset() < a.pending.next {
			continue
		}
		if !b.ValidCRC() {
			break // its offsets cannot be trusted either
		}
		if err := a.copyBatch(ctx, b); err != nil {
			return err
		}
	}
	return a.addEmptyBelow(ctx, first+1)
}

// read returns batches from an offset on, and none if waiting would not make them readable.
func read(ctx context.Context, log *storage.Partition, offset int64) (data []byte, err error) {
	section, err := log.ReadWait(ctx, offset, storage.ReadOptions{MaxBytes: sectionBytes, AtLeastOneBatch: true})
	if section != nil {
		defer section.Release()
		data = make([]byte, section.Size())
		_, err = section.ReadAt(data, 0)
	}
	// Damage that has ended the leadership may be repaired by the next takeover.
	if _, damaged := errors.AsType[*storage.CorruptionError](err); damaged && log.Err() == nil || errors.Is(err, storage.ErrOffsetOutOfRange) {
		return nil, nil
	}
	return data, err
}

// copyBatch adds the letters of a batch. Adding one can wait for another broker, which must not keep
// producers from the memory for decompression. So the records are copied out first, in parts.
func (a *attempt) copyBatch(ctx context.Context, b batch.Batch) error {
	for finished := false; !finished; {
		var part copiedPart
		decode := func(limit batch.Limit) bool {
			part = a.copyPart(b, limit)
			return part.tooLarge
		}
		if b.Compression() == batch.None {
			decode(batch.DefaultLimit)
		} else if err := a.options.Decompression.Run(ctx, b, decode); err != nil {
			return err
		}
		for _, record := range part.records {
			if err := a.addEmptyBelow(ctx, record.offset); err != nil {
				return err
			}
			if err := a.add(ctx, record.key, record.value); err != nil {
				return err
			}
		}
		finished = !part.full
	}
	return a.addEmptyBelow(ctx, b.LastOffset()+1)
}

// copiedPart has the next pending records of a batch. It refers to no decompressed memory.
type copiedPart struct {
	records  []copiedRecord
	full     bool // the batch may have further pending records
	tooLarge bool
}

type copiedRecord struct {
	offset     int64
	key, value []byte // nil if they are too large for a letter
}

// copyPart stops at a record that cannot be decoded.
func (a *attempt) copyPart(b batch.Batch, limit batch.Limit) (part copiedPart) {
	pending, size := a.pending, 0
	for record, unreadable := range b.Records(a.options.DecodeCounters, batch.SiteDeadLetter, limit) {
		offset := b.BaseOffset() + int64(record.OffsetDelta)
		if unreadable != nil || offset > b.LastOffset() {
			part.tooLarge = errors.Is(unreadable, batch.ErrDecompressedSize)
			break
		}
		for pending.more() && pending.next < offset {
			pending.pop()
		}
		if !pending.more() || pending.next > b.LastOffset() {
			break
		}
		if pending.next > offset {
			continue
		}
		if size >= partBytes {
			part.full = true
			break
		}
		copied := copiedRecord{offset: pending.pop().offset}
		if len(record.Key)+len(record.Value) < a.limit {
			copied.key, copied.value = bytes.Clone(record.Key), bytes.Clone(record.Value)
		}
		part.records = append(part.records, copied)
		size += len(copied.key) + len(copied.value)
	}
	return part
}
