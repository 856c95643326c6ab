package deadletter

import (
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// sectionBytes is how much of the source is read at once, unless a batch is larger.
	sectionBytes = 256 << 10
	// A batch that decompresses to more than smallDecoded needs one of largeDecodes permits, because
	// a few kilobytes can become batch.DefaultLimit.
	smallDecoded batch.Limit = 4 << 20
	largeDecodes             = 2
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

func (a *attempt) copyBatch(ctx context.Context, b batch.Batch) error {
	tooLarge, err := a.copyRecords(ctx, b, smallDecoded)
	if tooLarge {
		select {
		case a.largeDecodes <- struct{}{}:
			_, err = a.copyRecords(ctx, b, batch.DefaultLimit)
			<-a.largeDecodes
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	if err != nil {
		return err
	}
	return a.addEmptyBelow(ctx, b.LastOffset()+1)
}

// copyRecords stops at a record that cannot be decoded.
func (a *attempt) copyRecords(ctx context.Context, b batch.Batch, limit batch.Limit) (tooLarge bool, _ error) {
	for record, unreadable := range b.Records(a.options.DecodeCounters, batch.SiteDeadLetter, limit) {
		offset := b.BaseOffset() + int64(record.OffsetDelta)
		if unreadable != nil || offset > b.LastOffset() {
			return errors.Is(unreadable, batch.ErrDecompressedSize), nil
		}
		err := a.addEmptyBelow(ctx, offset)
		if err == nil && a.pending.more() && a.pending.next == offset {
			err = a.add(ctx, record.Key, record.Value)
		}
		if err != nil || !a.pending.more() || a.pending.next > b.LastOffset() {
			return false, err
		}
	}
	return false, nil
}
