package batch

import (
	"cmp"
	"io"
	"runtime"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// maxWindow is the largest window that Kafka's own zstd binding accepts by default.
const maxWindow = 128 << 20

// pools keeps compressors for reuse; a zstd encoder takes milliseconds and megabytes to make.
//
// It is the package's only variable state. A pool per owner is not possible here: decoding is a
// method of a byte slice and validation a function, so that no caller has to carry a codec object
// along. What a pool holds has no identity, and is overwritten before it is read; the garbage
// collector empties it.
var pools struct {
	gzipReaders, lz4Readers, zstdReaders sync.Pool
	// buffers hold a *[]byte for the records that Validate decompresses.
	buffers sync.Pool
	// Compressors are made for one level: see Levels.
	gzipWriters [gzip.BestCompression + 1]sync.Pool
	lz4Writers  [len(lz4Levels)]sync.Pool
	zstdWriters [zstd.SpeedBestCompression + 1]sync.Pool
}

// bestZstdPermits bounds the pool of the strongest zstd encoders, which take over 32 MiB each. More
// of them than there are processors would not compress faster.
var bestZstdPermits = make(chan struct{}, runtime.GOMAXPROCS(0))

// take returns what the pool holds or makes one.
func take[T any](pool *sync.Pool, fresh func() T) T {
	if pooled, ok := pool.Get().(T); ok {
		return pooled
	}
	return fresh()
}

// maxPooledBuffer keeps a rare large batch from occupying its memory for as long as traffic lasts.
const maxPooledBuffer = 16 << 20

func newBuffer() *[]byte { return new([]byte) }

func putBuffer(buffer *[]byte) {
	if cap(*buffer) <= maxPooledBuffer {
		pools.buffers.Put(buffer)
	}
}

func newGzipReader() *gzipReader { return new(gzipReader) }

// newGzipWriter takes a result of Levels.gzip.
func newGzipWriter(level int) *gzip.Writer {
	writer, _ := gzip.NewWriterLevel(io.Discard, cmp.Or(level, gzip.DefaultCompression)) // fails for invalid levels only
	return writer
}

func newLz4Reader() *lz4.Reader { return lz4.NewReader(nil) }

// newLz4Writer writes frames that Kafka's Java reader accepts: independent blocks of 64 KiB, no
// content size, no checksum of the content.
func newLz4Writer(level int) *lz4.Writer {
	writer := lz4.NewWriter(io.Discard)
	// Options apply to a writer that has not begun a frame; these values are valid by construction.
	_ = writer.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false), lz4.ConcurrencyOption(1),
		lz4.CompressionLevelOption(lz4Levels[level]))
	return writer
}

// newZstdReader returns a decoder that works in the caller's goroutine.
func newZstdReader() *zstdReader {
	decoder, _ := zstd.NewReader(nil, // fails for invalid options only
		zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxWindow))
	return &zstdReader{Decoder: decoder}
}

func newZstdWriter(level zstd.EncoderLevel) *zstd.Encoder {
	encoder, _ := zstd.NewWriter(nil, // fails for invalid options only
		zstd.WithEncoderLevel(level), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20), zstd.WithLowerEncoderMem(true))
	return encoder
}
