package batch

import (
	"bytes"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// xerialBlock is the block size of the xerial stream, and of snappy-java's default.
const xerialBlock = 32 << 10

// appendCompressed appends records to dst in the codec, framed as Kafka's Java client does.
func appendCompressed(dst, records []byte, codec Compression, levels Levels) ([]byte, error) {
	switch codec {
	case None:
		return append(dst, records...), nil
	case Gzip:
		level := levels.gzip()
		writer := take(&pools.gzipWriters[level], func() *gzip.Writer { return newGzipWriter(level) })
		defer pools.gzipWriters[level].Put(writer)
		return appendStream(dst, records, writer)
	case Snappy:
		return append(dst, xerial.Encode(make([]byte, 0, xerialBound(len(records))), records)...), nil
	case Lz4:
		level := levels.lz4()
		writer := take(&pools.lz4Writers[level], func() *lz4.Writer { return newLz4Writer(level) })
		defer pools.lz4Writers[level].Put(writer)
		return appendStream(dst, records, writer)
	case Zstd:
		return appendZstd(dst, records, levels.zstd()), nil
	default:
		return nil, fmt.Errorf("compress as %v: %w", codec, ErrUnsupportedCompression)
	}
}

func appendZstd(dst, records []byte, level zstd.EncoderLevel) []byte {
	if level == zstd.SpeedBestCompression {
		bestZstdPermits <- struct{}{}
		defer func() { <-bestZstdPermits }()
	}
	encoder := take(&pools.zstdWriters[level], func() *zstd.Encoder { return newZstdWriter(level) })
	defer pools.zstdWriters[level].Put(encoder)
	return encoder.EncodeAll(records, dst)
}

// resetWriter is what the stream compressors have in common.
type resetWriter interface {
	io.WriteCloser
	Reset(w io.Writer)
}

func appendStream(dst, records []byte, writer resetWriter) ([]byte, error) {
	buffer := bytes.NewBuffer(dst)
	writer.Reset(buffer)
	// A pooled compressor must not keep the caller's bytes alive.
	defer writer.Reset(io.Discard)
	if _, err := writer.Write(records); err != nil {
		return nil, fmt.Errorf("compress: %w", err)
	}
	if err := writer.Close(); err != nil {
		return nil, fmt.Errorf("compress: %w", err)
	}
	return buffer.Bytes(), nil
}

// xerialBound is the most bytes that size bytes can take as a xerial stream.
func xerialBound(size int) int {
	blocks := (size + xerialBlock - 1) / xerialBlock
	return xerialHeaderSize + blocks*(xerialLengthSize+s2.MaxEncodedLen(xerialBlock))
}
