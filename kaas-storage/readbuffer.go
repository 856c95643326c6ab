package storage

import "sync"

// readBuffer is pooled memory for a read that keeps none of its bytes, such as a search in a batch.
// Allocating and collecting those bytes would take longer than reading and verifying them.
type readBuffer [256 << 10]byte

var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

func takeReadBuffer() *readBuffer {
	b, _ := readBuffers.Get().(*readBuffer)
	return b
}

func (b *readBuffer) release() { readBuffers.Put(b) }

// sized returns size bytes of any contents. They are new memory if b is nil or too small.
func (b *readBuffer) sized(size int64) []byte {
	if b == nil || size > int64(len(b)) {
		return make([]byte, size)
	}
	return b[:size]
}
