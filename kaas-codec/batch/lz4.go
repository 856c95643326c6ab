package batch

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/pierrec/lz4/v4"
)

// lz4Block is one block of a frame.
type lz4Block struct {
	data       []byte
	compressed bool
	checksum   []byte // of data; empty if the frame has none
}

// walkLz4 reports whether b is a frame that Kafka's Java client reads: a single one, of independent
// blocks without a dictionary. It stops when visit returns false. The content's checksum is empty if
// the frame has none.
func walkLz4(b []byte, visit func(lz4Block) bool) (checksum []byte, ok bool) {
	const (
		fixedFlags, wantedFlags         = 0xe3, 0x60 // version 1, independent blocks, no dictionary
		blockChecksums, contentChecksum = 0x10, 0x04
		fixedSizeBits, wantedSizeBits   = 0xcf, 0x40 // the largest block has 64 KiB to 4 MiB
		uncompressedBit, sizeSize       = 1 << 31, 4
	)
	at, ok := lz4ChecksumAt(b)
	if !ok || b[at] != lz4HeaderChecksum(b[len(lz4Magic):at]) {
		return nil, false
	}
	flags, sizes := b[len(lz4Magic)], b[len(lz4Magic)+1]
	if flags&fixedFlags != wantedFlags || sizes&fixedSizeBits != wantedSizeBits {
		return nil, false
	}
	checksumSize := func(flag byte) int { return 4 * int(min(flags&flag, 1)) }
	for rest, blocks := b[at+1:], 0; len(rest) >= sizeSize; blocks++ {
		word := binary.LittleEndian.Uint32(rest)
		size := int(word &^ uncompressedBit)
		rest = rest[sizeSize:]
		if size == 0 {
			// Java takes an empty uncompressed block for the end mark, and liblz4 does not.
			return rest, word == 0 && blocks > 0 && len(rest) == checksumSize(contentChecksum)
		}
		end := size + checksumSize(blockChecksums)
		if size > lz4LargestBlock(b) || end > len(rest) || !visit(lz4Block{rest[:size], word&uncompressedBit == 0, rest[size:end]}) {
			break
		}
		rest = rest[end:]
	}
	return nil, false
}

func framedAsLz4(b []byte) bool {
	_, ok := walkLz4(b, func(lz4Block) bool { return true })
	return ok
}

// decompressLz4 leaves only unusual frames to the library's reader, which takes two buffers of the
// frame's largest block, 8 MiB for Go's producers, and copies through both.
func decompressLz4(dst, src []byte, limit int) ([]byte, error) {
	if framedAsLz4(src) {
		return decompressLz4Frame(dst, src, limit, appendLz4Block)
	}
	reader := take(&pools.lz4Readers, newLz4Reader)
	defer pools.lz4Readers.Put(reader)
	reader.Reset(bytes.NewReader(src))
	defer reader.Reset(nil)
	out, err := readLimited(reader, dst, len(src), limit)
	return out, decodeError(Lz4, err)
}

// decompressPortableLz4 refuses a frame that Java or liblz4 cannot read. Only liblz4 checks the size
// and the checksum of the content, so Kafka stores frames in which they are wrong.
func decompressPortableLz4(dst, src []byte, limit int) ([]byte, error) {
	if !framedAsLz4(src) {
		return nil, malformedStream(Lz4, "it is not one whole frame of independent blocks")
	}
	return decompressLz4Frame(dst, src, limit, appendPortableLz4Block)
}

// decompressLz4Frame decodes a frame that framedAsLz4 accepts.
func decompressLz4Frame(dst, src []byte, limit int, appendBlock func(out, block []byte, largest int) ([]byte, error)) ([]byte, error) {
	out := dst[:0]
	var err error
	checksum, _ := walkLz4(src, func(block lz4Block) bool {
		switch {
		case !matchesXXHash32(block.checksum, block.data):
			err = fmt.Errorf("checksum of a block: %w", ErrMalformed)
		case block.compressed:
			out, err = appendBlock(out, block.data, lz4LargestBlock(src))
		default:
			out = append(out, block.data...)
		}
		if err == nil && len(out) > limit {
			err = ErrDecompressedSize
		}
		return err == nil
	})
	if err != nil {
		return nil, decodeError(Lz4, err)
	}
	if size, stated := lz4ContentSize(src); stated && size != uint64(len(out)) {
		return nil, malformedStream(Lz4, "the size of its content is wrong")
	}
	if !matchesXXHash32(checksum, out) {
		return nil, malformedStream(Lz4, "the checksum of its content is wrong")
	}
	return out, nil
}

func appendLz4Block(out, block []byte, largest int) ([]byte, error) {
	// A block does not state its size, and too little room looks like any other error.
	for room := 4 * len(block); ; room *= 4 {
		out = slices.Grow(out, min(room, largest))
		room = min(cap(out)-len(out), largest)
		n, err := lz4.UncompressBlock(block, out[len(out):len(out)+room])
		if err == nil || room == largest {
			return out[:len(out)+n], err
		}
	}
}

// matchesXXHash32 is also true without a checksum.
func matchesXXHash32(checksum, content []byte) bool {
	return len(checksum) == 0 || binary.LittleEndian.Uint32(checksum) == xxHash32(content)
}
