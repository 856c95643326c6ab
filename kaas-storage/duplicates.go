package storage

// A batch is acknowledged as a duplicate only if it has the sequence numbers and the records of its
// original. KafkaJS uses the numbers of a failed request again for other records, also in the
// partitions that have stored their part of that request.
//
// Usually the remembered checksum proves the records equal. Otherwise the original is read from the
// log. Without either proof the batch is refused, because an acknowledgement could lose it.

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
)

// retryLocked answers a batch that has the sequence numbers of a stored one.
func (p *Partition) retryLocked(retry batch.Batch, original producers.BatchMark) Ticket {
	duplicate := p.duplicateLocked(original)
	if original.Matches(retry) {
		return duplicate
	}
	compared := new(milestone)
	p.work.Go(func() {
		ctx, cancel := context.WithTimeoutCause(p.engine.ctx, p.engine.options.IODeadline, ErrStalled)
		defer cancel()
		// A file call can hang beyond the deadline, and the ticket must not wait for it.
		defer context.AfterFunc(ctx, func() { compared.reach(context.Cause(ctx)) })()
		compared.reach(p.compareWithOriginal(ctx, retry, duplicate))
	})
	return Ticket{result: duplicate.result, compared: compared}
}

// duplicateLocked answers a retry with its original's offsets. It must wait for the original's
// commit: until then the original may still be lost.
func (p *Partition) duplicateLocked(m producers.BatchMark) Ticket {
	return Ticket{group: p.committer.groupOfLocked(m.LastOffset), result: AppendResult{
		BaseOffset: m.BaseOffset, LastOffset: m.LastOffset, LogStartOffset: p.logStart.Load(), AppendTime: m.Timestamp, Duplicate: true,
	}}
}

// compareWithOriginal returns nil once the batch of the ticket is durable, if it has the records of
// retry. It counts as one of the volume's searches, which bounds how many originals are in memory.
func (p *Partition) compareWithOriginal(ctx context.Context, retry batch.Batch, stored Ticket) error {
	if err := stored.WaitDurable(ctx); err != nil {
		return err
	}
	leaveLookup, err := p.volume.EnterLookup(ctx)
	if err != nil {
		return err
	}
	defer leaveLookup()
	original, err := p.readOriginal(ctx, stored.result)
	if err != nil {
		return fmt.Errorf("read the original of a retry: %w", err)
	}
	if original == nil {
		return fmt.Errorf("producer %d has used sequence %d before, for records that can no longer be compared: %w",
			retry.ProducerID(), retry.BaseSequence(), ErrOutOfOrderSequence)
	}
	same, err := p.sameRecords(ctx, original, retry)
	if err != nil {
		return err
	}
	if !same {
		return fmt.Errorf("producer %d has used sequence %d before, for other records: %w",
			retry.ProducerID(), retry.BaseSequence(), ErrOutOfOrderSequence)
	}
	return nil
}

// readOriginal returns the batch at the offsets of an append, or nil if the log no longer has all of
// its records.
func (p *Partition) readOriginal(ctx context.Context, at AppendResult) (batch.Batch, error) {
	// The log start can lie within the batch, so the read asks for the last offset.
	section, err := p.ReadWait(ctx, at.LastOffset, ReadOptions{AtLeastOneBatch: true})
	if errors.Is(err, ErrOffsetOutOfRange) {
		return nil, nil
	}
	if err != nil || section == nil {
		return nil, err
	}
	defer section.Release()
	data := make([]byte, section.Size())
	if n, err := section.ReadAt(data, 0); n < len(data) {
		return nil, p.failedScan(section, 0, logdir.OrUnexpectedEOF(err))
	}
	b, _, err := batch.Next(data)
	whole := err == nil && b.ValidCRC() && b.BaseOffset() == at.BaseOffset && int64(b.Count()) == at.LastOffset-at.BaseOffset+1
	if !whole {
		return nil, nil
	}
	return b, nil
}

// sameRecords compares keys, values and headers, but neither timestamps nor compression. It compares
// digests, so that only one batch at a time is decompressed.
func (p *Partition) sameRecords(ctx context.Context, original, retry batch.Batch) (bool, error) {
	var digests [2][]byte
	for i, b := range []batch.Batch{original, retry} {
		var unreadable error
		err := p.engine.options.decompress(ctx, b, func(limit batch.Limit) bool {
			digests[i], unreadable = p.digestRecords(b, limit)
			return errors.Is(unreadable, batch.ErrDecompressedSize)
		})
		if err != nil || unreadable != nil {
			return false, err
		}
	}
	return original.Transactional() == retry.Transactional() && bytes.Equal(digests[0], digests[1]), nil
}

func (p *Partition) digestRecords(b batch.Batch, limit batch.Limit) ([]byte, error) {
	digest := recordDigest{Hash: sha256.New()}
	for record, err := range b.Records(p.engine.options.DecodeCounters, batch.SiteValidation, limit) {
		if err != nil {
			return nil, err
		}
		digest.addField(record.Key)
		digest.addField(record.Value)
		digest.addLength(len(record.Headers))
		for _, header := range record.Headers {
			digest.addField([]byte(header.Key))
			digest.addField(header.Value)
		}
	}
	return digest.Sum(nil), nil
}

// recordDigest hashes each field with its length, so that no two series of fields have equal input.
type recordDigest struct {
	hash.Hash

	scratch [binary.MaxVarintLen64]byte
}

func (d *recordDigest) addField(field []byte) {
	if field == nil {
		d.addLength(-1) // a tombstone differs from an empty value
		return
	}
	d.addLength(len(field))
	d.Write(field)
}

func (d *recordDigest) addLength(n int) { d.Write(binary.AppendVarint(d.scratch[:0], int64(n))) }
