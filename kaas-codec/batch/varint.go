package batch

import (
	"encoding/binary"
	"math/bits"
)

// Varints are zigzag encoded, as in protobuf's sint32 and sint64.

func appendVarint(dst []byte, value int64) []byte { return binary.AppendVarint(dst, value) }

func varintSize(value int64) int {
	zigzag := uint64(value<<1) ^ uint64(value>>63)
	return (bits.Len64(zigzag|1) + 6) / 7
}

// The most bytes that Kafka's readers accept for a varint.
const (
	maxVarint32Size = 5
	maxVarint64Size = 10
)

// malformedAt is the position after a field that cannot be read. Reading at it fails again, so a
// parser needs to check only its last position.
const malformedAt = -1

// varintAt reads a varint of at most maxSize bytes, and returns the position after it. It is small
// enough to be inlined.
func varintAt(b []byte, at, maxSize int) (value int64, next int) {
	var zigzag uint64
	for shift := 0; uint(at) < uint(len(b)) && shift < 7*maxSize; shift += 7 {
		c := b[at]
		at++
		zigzag |= uint64(c&0x7f) << (shift & 63)
		if c < 0x80 {
			return int64(zigzag>>1) ^ -int64(zigzag&1), at
		}
	}
	return 0, malformedAt
}
