package batch

import "encoding/binary"

const (
	// usualRatio is the guess for a stream that says nothing about its size.
	usualRatio = 4
	// The best that the formats can do.
	gzipMaxRatio, lz4MaxRatio = 1032, 255
	// largeOutput is the size from which a buffer is allocated at once. Smaller ones start at a guess
	// and grow, because a frame's header can overstate a small size many times.
	largeOutput = 4 << 20
	// overshoot is how far a decoder may write past a limit before that is checked: one block of lz4.
	overshoot = 4 << 20
)

// ExpectedSize returns how many bytes the records take at most after decompression, by the headers of
// their codec. It decompresses nothing, and may be asked of any bytes. The headers can be wrong, so
// pass the result as a [Limit] where it matters. For only the header of a compressed batch, it guesses.
func (b Batch) ExpectedSize() int {
	if len(b) < HeaderSize || magicOf(b) != magicV2 {
		return max(usualRatio*len(b), minBuffer)
	}
	if len(b) == HeaderSize {
		return b.expectedByLength()
	}
	return expectedSize(b.records(), b.Compression())
}

// expectedByLength is ExpectedSize for a header without its records.
func (b Batch) expectedByLength() int {
	size := int64(b.int32At(lengthAt)) + lengthOverhead - HeaderSize
	if b.Compression() != None {
		size *= usualRatio
	}
	return int(max(min(size, int64(DefaultLimit)), minBuffer))
}

func expectedSize(src []byte, codec Compression) int {
	size, known := 0, false
	switch codec {
	case None:
		size, known = len(src), true
	case Gzip:
		size, known = gzipSize(src)
	case Snappy:
		size, known = snappySize(src)
	case Lz4:
		size, known = lz4Size(src)
	case Zstd:
		size, known = zstdSize(src)
	default: // decompress refuses it
	}
	if !known {
		size = usualRatio * len(src)
	}
	return max(size, minBuffer)
}

// reserve makes dst large enough for a large output. To grow it step by step would take several times
// as much memory.
func reserve(dst, src []byte, codec Compression, limit int) []byte {
	size := expectedSize(src, codec)
	needed := min(size, limit+overshoot) + minBuffer
	if size <= largeOutput || codec == None || cap(dst) >= needed {
		return dst
	}
	return make([]byte, 0, needed)
}

// gzipSize reads the size that ends the last member.
func gzipSize(src []byte) (int, bool) {
	if len(src) < 4 {
		return 0, false
	}
	size := int64(binary.LittleEndian.Uint32(src[len(src)-4:]))
	return int(min(size, int64(DefaultLimit)+1)), size <= gzipMaxRatio*int64(len(src))
}

func lz4Size(src []byte) (size int, ok bool) {
	_, ok = walkLz4(src, func(block lz4Block) bool {
		if block.compressed {
			size += min(lz4MaxRatio*len(block.data), lz4LargestBlock(src))
		} else {
			size += len(block.data)
		}
		return true
	})
	return size, ok
}

func zstdSize(src []byte) (size int, ok bool) {
	for len(src) > 0 {
		frame, ok := measureZstdFrame(src)
		if !ok {
			return 0, false
		}
		size += frame.content
		src = src[frame.size:]
	}
	return size, true
}
