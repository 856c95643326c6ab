package segment

import (
	"encoding/binary"
	"errors"
	"io"
	"sync"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// headerChunk is how much is read to look at batch headers: about the distance between two index
// entries.
const headerChunk = 4 << 10

// LengthAt and LengthOverhead locate the batch length in a header, which leaves out the base offset
// and itself. Files hold only magic 2.
const (
	LengthAt       = 8
	LengthOverhead = 12
	MagicAt        = 16
	Magic          = 2
)

// BatchSize reads the size of a whole batch from its header.
func BatchSize(header []byte) int64 {
	return int64(int32(binary.BigEndian.Uint32(header[LengthAt:]))) + LengthOverhead
}

// HeaderReader looks at the headers of consecutive batches without reading their records.
type HeaderReader struct {
	file  io.ReaderAt
	limit int64 // bytes of the file that count
	until int64 // a read ends at this position, unless the caller needs more
	buf   []byte
	at    int64
}

// NewHeaderReader reads the first limit bytes of file.
func NewHeaderReader(file io.ReaderAt, limit int64) *HeaderReader {
	return new(HeaderReader).reset(file, limit)
}

// HeaderReaderWith returns a reader that uses the caller's buffer.
func HeaderReaderWith(file io.ReaderAt, limit int64, buffer []byte) HeaderReader {
	return HeaderReader{file: file, limit: limit, until: limit, buf: buffer[:0:len(buffer)]}
}

// reset makes a reader of another file out of a used one.
func (r *HeaderReader) reset(file io.ReaderAt, limit int64) *HeaderReader {
	if r.buf == nil {
		r.buf = make([]byte, 0, headerChunk)
	}
	*r = HeaderReader{file: file, limit: limit, until: limit, buf: r.buf[:0]}
	return r
}

// headerReaders is shared by all segments. The runtime refers to a pool until the second collection
// after its last use, so a pool in each segment would keep closed partitions in memory.
var headerReaders = sync.Pool{New: func() any { return new(HeaderReader) }}

func pooledHeaderReader(file io.ReaderAt, limit int64) *HeaderReader {
	r, _ := headerReaders.Get().(*HeaderReader)
	return r.reset(file, limit)
}

// release returns the reader to the pool.
func (r *HeaderReader) release() {
	r.file = nil
	headerReaders.Put(r)
}

// Header returns the header of the batch at pos and the batch's size; io.EOF at the limit. The view
// is valid until the next call.
func (r *HeaderReader) Header(pos int64) (batch.Batch, int64, error) {
	if pos >= r.limit {
		return nil, 0, io.EOF
	}
	if pos+batch.HeaderSize > r.limit {
		return nil, 0, batch.ErrMalformed
	}
	data, err := r.atLeast(pos, batch.HeaderSize)
	if err != nil {
		return nil, 0, err
	}
	view := batch.Batch(data[:batch.HeaderSize])
	size := BatchSize(view)
	if size < batch.HeaderSize || pos+size > r.limit || view.LastOffsetDelta() < 0 || view.BaseOffset() < 0 || view[MagicAt] != Magic {
		return nil, 0, batch.ErrMalformed
	}
	return view, size, nil
}

// atLeast returns size bytes from pos on, and any that have been read after them. They must lie
// below the limit.
func (r *HeaderReader) atLeast(pos, size int64) ([]byte, error) {
	if pos < r.at || pos+size > r.at+int64(len(r.buf)) {
		if err := r.fill(pos, max(r.until-pos, size)); err != nil {
			return nil, err
		}
	}
	return r.buf[pos-r.at:], nil
}

func (r *HeaderReader) fill(pos, size int64) error {
	want := min(int64(cap(r.buf)), r.limit-pos, size)
	r.buf = r.buf[:0] // a failed read leaves other bytes in it
	n, err := r.file.ReadAt(r.buf[:want], pos)
	if int64(n) < want {
		if err == nil || errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return err
	}
	r.buf = r.buf[:want]
	r.at = pos
	return nil
}
