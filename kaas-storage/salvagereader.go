package storage

import (
	"context"
	"hash/crc32"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/torn"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// salvageReader finds the intact batches of a file, also after damage.
type salvageReader struct {
	file vfs.File // nil if it is missing
	size int64
	end  int64 // offset that no batch reaches, or openEnd
	gaps bool  // the file is compacted

	window []byte
	at     int64
}

// next returns the first intact batch from position on that holds offset or a later one, and its
// position; nil if there is none. The batch is valid until the next call.
func (r *salvageReader) next(ctx context.Context, position, offset int64) (int64, batch.Batch, error) {
	for at := position; at+batch.HeaderSize <= r.size; at++ {
		if (at == position || at%readChunk == 0) && ctx.Err() != nil {
			return 0, nil, context.Cause(ctx)
		}
		view, err := r.view(at, batch.HeaderSize)
		if err != nil {
			return 0, nil, err
		}
		if view[magicAt] != magic {
			continue
		}
		header, size := batch.Batch(view), batchSize(view)
		skipped := header.BaseOffset() - offset
		switch {
		case size < batch.HeaderSize, at+size > r.size, header.LastOffsetDelta() < 0, header.Count() < 0:
			continue
		case skipped < 0, !r.gaps && (skipped > 0) != (at > position):
			continue
		case r.end == openEnd && skipped > resumeAbove, r.end != openEnd && header.LastOffset() >= r.end:
			continue
		}
		b, err := r.intact(at, size, at > position || skipped > 0)
		if b != nil || err != nil {
			return at, b, err
		}
	}
	return 0, nil, nil
}

// intact returns the batch at a position if its checksum is right. One after a gap must also fit what
// follows it: it could be part of a record's value, or its offset could be wrong.
func (r *salvageReader) intact(position, size int64, afterGap bool) (batch.Batch, error) {
	header, err := r.view(position, batch.HeaderSize)
	if err != nil {
		return nil, err
	}
	// In pieces, because a damaged length can claim any amount of memory.
	stored, last, sum := batch.Batch(header).CRC(), batch.Batch(header).LastOffset(), uint32(0)
	for at := position + checksumFrom; at < position+size; at += readChunk {
		piece, err := r.view(at, min(readChunk, position+size-at))
		if err != nil {
			return nil, err
		}
		sum = crc32.Update(sum, castagnoli, piece)
	}
	if sum != stored {
		return nil, nil
	}
	data, err := r.view(position, min(size+batch.HeaderSize, r.size-position))
	if err != nil {
		return nil, err
	}
	after := data[size:]
	follows := len(after) == batch.HeaderSize && after[magicAt] == magic && batch.Batch(after).BaseOffset() > last
	if afterGap && !follows && len(torn.TrimZeros(after)) > 0 {
		return nil, nil
	}
	return batch.Batch(data[:size]), nil
}

// view returns bytes of the file, which are valid until the next call.
func (r *salvageReader) view(position, size int64) ([]byte, error) {
	if position < r.at || position+size > r.at+int64(len(r.window)) {
		want := min(max(size, readChunk), r.size-position)
		if int64(cap(r.window)) < want {
			r.window = make([]byte, want)
		}
		r.window, r.at = r.window[:want], position
		if n, err := r.file.ReadAt(r.window, position); n < len(r.window) {
			r.window = r.window[:0]
			return nil, orUnexpectedEOF(err)
		}
	}
	return r.window[position-r.at:][:size], nil
}

func checksumOf(b batch.Batch) uint32 { return crc32.Checksum(b[checksumFrom:], castagnoli) }
