package batch

import (
	"bytes"
	"encoding/binary"
)

// Kafka's first lz4 frames, in messages of magic 0, carry a header checksum computed over the frame
// magic too, where the frame format wants the descriptor alone (KAFKA-3160). Kafka ignores the
// checksum when it reads magic 0 and keeps writing the wrong one there for old consumers.

const (
	lz4Magic          = "\x04\x22\x4d\x18"
	lz4ContentSizeBit = 0x08
	lz4DictionaryBit  = 0x01
)

// lz4ChecksumAt returns the position of a frame's header checksum.
func lz4ChecksumAt(frame []byte) (int, bool) {
	if !bytes.HasPrefix(frame, []byte(lz4Magic)) || len(frame) < len(lz4Magic)+3 {
		return 0, false
	}
	flags := frame[len(lz4Magic)]
	at := len(lz4Magic) + 2
	if flags&lz4ContentSizeBit != 0 {
		at += 8
	}
	if flags&lz4DictionaryBit != 0 {
		at += 4
	}
	return at, at < len(frame)
}

// lz4LargestBlock returns the block size in a frame's descriptor, which is at most 4 MiB.
func lz4LargestBlock(frame []byte) int { return 1 << (8 + 2*(frame[len(lz4Magic)+1]>>4&7)) }

// lz4ContentSize returns the uncompressed size, if a frame's descriptor states it.
func lz4ContentSize(frame []byte) (size uint64, stated bool) {
	if frame[len(lz4Magic)]&lz4ContentSizeBit == 0 {
		return 0, false
	}
	size = binary.LittleEndian.Uint64(frame[len(lz4Magic)+2:])
	return size, size != 0 // as in the reference library
}

// withRightLz4Checksum returns a copy of the frame with the checksum that the format wants.
func withRightLz4Checksum(frame []byte) []byte {
	at, ok := lz4ChecksumAt(frame)
	if !ok {
		return frame
	}
	fixed := bytes.Clone(frame)
	fixed[at] = lz4HeaderChecksum(frame[len(lz4Magic):at])
	return fixed
}

// breakLz4Checksum overwrites the checksum with the one of old Kafka.
func breakLz4Checksum(frame []byte) {
	if at, ok := lz4ChecksumAt(frame); ok {
		frame[at] = lz4HeaderChecksum(frame[:at])
	}
}

// lz4HeaderChecksum is the second byte of the header's xxHash32.
func lz4HeaderChecksum(header []byte) byte { return byte(xxHash32(header) >> 8) }
