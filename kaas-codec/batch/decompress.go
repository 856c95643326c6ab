package batch

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy"
)

// minBuffer is the smallest buffer for decompressed bytes.
const minBuffer = 512

// decompress returns src uncompressed, in dst's memory if that is large enough, or src itself for
// [None]. It stops with [ErrDecompressedSize] as soon as more than the limit comes out, so that
// memory stays in proportion to the limit whatever size the input declares. Bytes that the codec
// cannot read are [ErrMalformed].
func decompress(dst, src []byte, codec Compression, limit Limit) ([]byte, error) {
	dst = reserve(dst, src, codec, limit.bytes())
	switch codec {
	case None:
		return src, nil
	case Gzip:
		return decompressGzip(dst, src, limit.bytes(), true)
	case Snappy:
		return decompressSnappy(dst, src, limit.bytes(), s2.Decode)
	case Lz4:
		return decompressLz4(dst, src, limit.bytes())
	case Zstd:
		return decompressZstd(dst, src, limit.bytes())
	default:
		return nil, fmt.Errorf("decompress %v: %w", codec, ErrUnsupportedCompression)
	}
}

// decompressPortable is decompress for what a producer sends. Go's decoders read more than those of
// other consumers, so it also refuses each stream that Kafka's Java client or librdkafka cannot read,
// or reads differently. Stored batches go to decompress, because they must stay readable.
func decompressPortable(dst, src []byte, codec Compression, limit Limit) ([]byte, error) {
	dst = reserve(dst, src, codec, limit.bytes())
	switch codec {
	case Gzip:
		// librdkafka reads only the first member, and skips the records of the others in silence.
		return decompressGzip(dst, src, limit.bytes(), false)
	case Snappy:
		// Only Go clients can read the extensions of S2.
		return decompressSnappy(dst, src, limit.bytes(), snappy.DecodeStrict)
	case Lz4:
		return decompressPortableLz4(dst, src, limit.bytes())
	case Zstd:
		return decompressPortableZstd(dst, src, limit.bytes())
	default:
		return decompress(dst, src, codec, limit)
	}
}

// gzipReader is a decoder with its input. It decodes a bytes.Buffer in place, and would copy from a
// bytes.Reader.
type gzipReader struct {
	gzip.Reader

	input bytes.Buffer
}

func decompressGzip(dst, src []byte, limit int, severalMembers bool) ([]byte, error) {
	reader := take(&pools.gzipReaders, newGzipReader)
	defer pools.gzipReaders.Put(reader)
	reader.input = *bytes.NewBuffer(src)
	defer func() { reader.input = bytes.Buffer{} }() // the pool must not keep the caller's bytes alive
	if err := reader.Reset(&reader.input); err != nil {
		return nil, decodeError(Gzip, err)
	}
	reader.Multistream(severalMembers)
	out, err := readLimited(reader, dst, len(src), limit)
	if err == nil && reader.input.Len() > 0 {
		return nil, malformedStream(Gzip, "bytes follow its first member")
	}
	return out, decodeError(Gzip, err)
}

// readLimited reads all of r. A new buffer starts at four times the compressed size, a common
// ratio, and doubles. It skips sizes above half the limit, so all buffers together take at most
// twice the limit.
func readLimited(r io.Reader, dst []byte, compressed, limit int) ([]byte, error) {
	out := dst[:0]
	if size := min(max(4*compressed, minBuffer), limit) + 1; cap(out) < size {
		out = make([]byte, 0, size)
	}
	for {
		n, err := r.Read(out[len(out):cap(out)])
		out = out[:len(out)+n]
		if len(out) > limit {
			return nil, ErrDecompressedSize
		}
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, err
		}
		if len(out) == cap(out) {
			size := 2 * cap(out)
			if size > limit/2 {
				size = limit + 1
			}
			grown := make([]byte, len(out), size)
			copy(grown, out)
			out = grown
		}
	}
}

// decodeError names the codec. What a codec library reports is [ErrMalformed] to us.
func decodeError(codec Compression, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrDecompressedSize), errors.Is(err, ErrMalformed):
		return fmt.Errorf("decompress %v: %w", codec, err)
	}
	return fmt.Errorf("decompress %v: %w (%w)", codec, ErrMalformed, err)
}

func malformedStream(codec Compression, reason string) error {
	return fmt.Errorf("decompress %v: %s: %w", codec, reason, ErrMalformed)
}
