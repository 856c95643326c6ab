package batch

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/s2"
)

// A xerial stream (snappy-java's SnappyOutputStream) is a header of magic, version and compatible
// version, then blocks with their length in front. Go and C producers may send one raw block.
const (
	xerialMagic      = "\x82SNAPPY\x00"
	xerialHeaderSize = 16
	xerialLengthSize = 4

	// snappyMaxRatio bounds what a snappy block can grow to: its best element turns 3 bytes into
	// 64.
	snappyMaxRatio = 22
)

// decompressSnappy takes the decoder of one block.
func decompressSnappy(dst, src []byte, limit int, decode func(dst, block []byte) ([]byte, error)) ([]byte, error) {
	size, ok := snappySize(src)
	if !ok {
		return nil, decodeError(Snappy, ErrMalformed)
	}
	if size > limit {
		return nil, decodeError(Snappy, ErrDecompressedSize)
	}
	dst = slices.Grow(dst[:0], size)[:size]
	if !bytes.HasPrefix(src, []byte(xerialMagic)) {
		out, err := decode(dst, src)
		return out, decodeError(Snappy, err)
	}
	// snappySize has checked the lengths of the blocks.
	for rest, free := src[xerialHeaderSize:], dst; len(rest) > 0; {
		end := xerialLengthSize + int(binary.BigEndian.Uint32(rest))
		block, err := decode(free, rest[xerialLengthSize:end])
		if err != nil {
			return nil, decodeError(Snappy, err)
		}
		rest, free = rest[end:], free[len(block):]
	}
	return dst, nil
}

// snappySize adds up the sizes that the blocks claim, and is false when a claim cannot be true.
func snappySize(src []byte) (int, bool) {
	if !bytes.HasPrefix(src, []byte(xerialMagic)) {
		return snappyBlockSize(src)
	}
	if len(src) < xerialHeaderSize {
		return 0, false
	}
	total := 0
	for rest := src[xerialHeaderSize:]; len(rest) > 0; {
		if len(rest) < xerialLengthSize {
			return 0, false
		}
		length := int64(binary.BigEndian.Uint32(rest))
		rest = rest[xerialLengthSize:]
		if length > int64(len(rest)) {
			return 0, false
		}
		size, ok := snappyBlockSize(rest[:length])
		if !ok {
			return 0, false
		}
		total += size
		rest = rest[length:]
	}
	return total, true
}

func snappyBlockSize(block []byte) (int, bool) {
	size, err := s2.DecodedLen(block)
	if err != nil || size > snappyMaxRatio*len(block) {
		return 0, false
	}
	return size, true
}
