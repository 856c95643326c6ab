package batch

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"
)

// usualWindow is the largest window of zstd levels below the ultra ones. Kafka's producers use
// 2 MiB by default.
const usualWindow = 8 << 20

// zstdReader is a decoder with its present limit, which it would take an allocation to set again.
type zstdReader struct {
	*zstd.Decoder

	memory int
}

// decompressZstd decodes into one growing buffer, which serves as the window as well: a streaming
// decoder would allocate the window that the frame announces, up to 128 MiB for a byte. A frame
// that states its content size gets a buffer of that size, within the limit, at once.
func decompressZstd(dst, src []byte, limit int) ([]byte, error) {
	decoder := take(&pools.zstdReaders, newZstdReader)
	defer pools.zstdReaders.Put(decoder)
	// The library refuses windows above its limit, so that a low one must still allow the usual
	// window size.
	if memory := max(limit, usualWindow); memory != decoder.memory {
		if err := decoder.ResetWithOptions(nil, zstd.WithDecoderMaxMemory(uint64(memory))); err != nil {
			return nil, decodeError(Zstd, err)
		}
		decoder.memory = memory
	}
	out, err := decoder.DecodeAll(src, dst[:0])
	if len(out) > limit || errors.Is(err, zstd.ErrDecoderSizeExceeded) || errors.Is(err, zstd.ErrWindowSizeExceeded) {
		return nil, decodeError(Zstd, ErrDecompressedSize)
	}
	if err == nil && len(src) == 0 {
		err = io.ErrUnexpectedEOF
	}
	return out, decodeError(Zstd, err)
}

// decompressPortableZstd refuses frames that libzstd cannot read.
func decompressPortableZstd(dst, src []byte, limit int) ([]byte, error) {
	if _, ok := zstdSize(src); !ok {
		return nil, malformedStream(Zstd, "a frame is cut short, needs a dictionary, or has an invalid block")
	}
	return decompressZstd(dst, src, limit)
}

// zstdFrame has the sizes of a frame: its own, and the most that its content can have.
type zstdFrame struct{ size, content int }

// measureZstdFrame follows the blocks of the first frame to its end (RFC 8878). No block may be larger
// than the window, which in a single segment is the content. Go's decoder allows 1 KiB in any case.
func measureZstdFrame(b []byte) (frame zstdFrame, ok bool) {
	const (
		blockHeaderSize, checksumSize = 3, 4
		repeatedByte, compressed      = 1, 2
		largestBlock                  = 128 << 10
	)
	var header zstd.Header
	if header.Decode(b) != nil || header.DictionaryID != 0 {
		return frame, false
	}
	frame.size = header.HeaderSize
	if header.Skippable {
		return zstdFrame{size: frame.size + int(header.SkippableSize)}, int64(header.SkippableSize) <= int64(len(b)-frame.size)
	}
	window := header.WindowSize
	if header.SingleSegment {
		window = header.FrameContentSize
	}
	for last := false; !last; {
		if frame.size+blockHeaderSize > len(b) {
			return frame, false
		}
		at := b[frame.size:]
		block := int(at[0]) | int(at[1])<<8 | int(at[2])<<16
		last = block&1 != 0
		stored, content := block>>3, block>>3
		if uint64(stored) > window {
			return frame, false
		}
		switch block >> 1 & 3 {
		case repeatedByte:
			stored = 1
		case compressed:
			if hasTooFewZstdLiterals(at[blockHeaderSize:]) {
				return frame, false
			}
			content = largestBlock
		}
		frame.size += blockHeaderSize + stored
		frame.content += content
	}
	if header.HasCheckSum {
		frame.size += checksumSize
	}
	if header.HasFCS {
		frame.content = int(min(header.FrameContentSize, uint64(frame.content)))
	}
	return frame, frame.size <= len(b)
}

// hasTooFewZstdLiterals reports whether a compressed block has fewer than six literals in four Huffman
// streams, which the format forbids and Go's decoder reads.
func hasTooFewZstdLiterals(block []byte) bool {
	const huffman, leastInFourStreams = 0x02, 6
	if len(block) < 4 || block[0]&huffman == 0 {
		return false
	}
	sizeFormat := block[0] >> 2 & 3 // 0 is one stream; the others have a size of 10, 14 or 18 bits
	literals := binary.LittleEndian.Uint32(block) >> 4 & (1<<(6+4*sizeFormat) - 1)
	return sizeFormat != 0 && literals < leastInFourStreams
}
