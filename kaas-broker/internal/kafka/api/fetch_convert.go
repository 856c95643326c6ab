package api

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/fetchsession"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// readConverted reads for a client that knows only message sets: magic 0 in v0 and v1, magic 1 in
// v2 and v3. Those formats have no control batches, and cannot show that compaction has removed the
// end of a batch. So a section without a record from the wanted offset on is skipped, or the client
// would fetch it again forever.
func (c *fetchCall) readConverted(ctx context.Context, row *fetchRow, wanted *fetchsession.Wanted, o storage.ReadOptions) error {
	magic := int8(0)
	if c.request.Version >= fetchWithMagic1 {
		magic = 1
	}
	for offset := wanted.Offset; ; {
		data, more, err := c.readBytes(ctx, row.partition, offset, o)
		if err != nil {
			return err
		}
		if data == nil {
			return row.ended()
		}
		converted, next, err := c.convertDown(ctx, row.topic.Effective.CompressionLevels, data, magic, wanted.Offset)
		if err != nil {
			return err
		}
		if len(converted) > 0 {
			row.section, row.size = memorySection(converted), len(converted)
			row.full = more || len(data) >= int(wanted.MaxBytes)
			return nil
		}
		offset, o.Loads = next, nil // a later pass would begin at the first section again
	}
}

// convertDown converts the complete batches at the start of data and returns the offset after them.
// A truncated first batch is returned unchanged: its first fields have the same layout in all
// formats, so the client sees a message that exceeds its limit, and raises the limit.
func (c *fetchCall) convertDown(ctx context.Context, levels batch.Levels, data []byte, magic int8, from int64) (converted []byte, next int64, err error) {
	var whole, largestSize int
	var largest batch.Batch // of the compressed ones, after decompression
	for rest := data; len(rest) > 0; {
		b, after, err := batch.Next(rest)
		if errors.Is(err, batch.ErrTruncated) && whole > 0 {
			break
		}
		if errors.Is(err, batch.ErrTruncated) {
			return data, next, nil
		}
		if err != nil {
			return nil, 0, err
		}
		if b.Compression() == batch.Zstd && whole > 0 {
			break // what comes before it can be read
		}
		if b.Compression() != batch.None {
			if size := b.ExpectedSize(); size > largestSize {
				largest = b
				largestSize = size
			}
		}
		next = b.LastOffset() + 1
		whole += len(b)
		rest = after
	}
	convert := func(limit batch.Limit) bool {
		converted, err = levels.DownConvertFrom(data[:whole], magic, from, c.handlers.DecodeCounters, limit)
		return errors.Is(err, batch.ErrDecompressedSize)
	}
	if largest == nil {
		convert(batch.DefaultLimit)
	} else if err := c.handlers.Decompression.Run(ctx, largest, convert); err != nil {
		return nil, 0, err
	}
	return converted, next, err
}

// convertedCopies is how often converted records are in memory: as they are stored, and in a buffer
// that grows by copying.
const convertedCopies = 3

// readBytes returns a section's bytes, and whether more records follow them.
func (c *fetchCall) readBytes(ctx context.Context, p *storage.Partition, offset int64, o storage.ReadOptions) (data []byte, more bool, err error) {
	var section *storage.Section
	stalled := c.asked.Guard(ctx, func() { section, err = p.Read(offset, o) })
	if section == nil {
		return nil, false, cmp.Or(stalled, err)
	}
	defer section.Release()
	if stalled != nil {
		return nil, false, stalled
	}
	if err := c.chargeConverted(ctx, section.Size()); err != nil {
		return nil, false, err
	}
	data = make([]byte, section.Size())
	n := 0
	if stalled := c.asked.Guard(ctx, func() { n, err = section.ReadAt(data, 0) }); stalled != nil {
		return nil, false, stalled
	}
	if n < len(data) {
		return nil, false, &storage.StorageError{Op: "read log", Path: "section", Err: err}
	}
	return data, section.More(), nil
}

// chargeConverted reserves memory for one more section of this pass. A later pass replaces the
// sections, so it needs only what exceeds the earlier ones.
func (c *fetchCall) chargeConverted(ctx context.Context, bytes int64) error {
	needed := convertedCopies * (int64(c.taken) + bytes)
	if needed <= c.charged {
		return nil
	}
	if err := c.asked.Charge(ctx, needed-c.charged); err != nil {
		return err
	}
	c.charged = needed
	return nil
}

// memorySection is a section in memory.
type memorySection []byte

func (s memorySection) Size() int64 { return int64(len(s)) }

func (s memorySection) ReadAt(p []byte, offset int64) (int, error) {
	if offset < 0 || offset >= int64(len(s)) {
		return 0, io.EOF
	}
	n := copy(p, s[offset:])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (s memorySection) File() (file *os.File, offset int64, ok bool) { return nil, 0, false }

func (s memorySection) Release() {}
