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
		if rest = rest[sizeSize:]; size == 0 {
			return rest, blocks > 0 && len(rest) == checksumSize(contentChecksum)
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

// decompressLz4 decodes the usual frames block by block. The library's reader would take two
// buffers of the frame's largest block, 8 MiB for Go's producers, and copy through both.
func decompressLz4(dst, src []byte, limit int, hashContent bool) (out []byte, err error) {
	if !framedAsLz4(src) {
		reader := take(&pools.lz4Readers, newLz4Reader)
		defer pools.lz4Readers.Put(reader)
		reader.Reset(bytes.NewReader(src))
		defer reader.Reset(nil)
		out, err = readLimited(reader, dst, len(src), limit)
		return out, decodeError(Lz4, err)
	}
	out = dst[:0]
	checksum, _ := walkLz4(src, func(block lz4Block) bool {
		if out, err = appendLz4Block(out, block, lz4LargestBlock(src)); err == nil && len(out) > limit {
			err = ErrDecompressedSize
		}
		return err == nil
	})
	if size, stated := lz4ContentSize(src); err == nil && (stated && size != uint64(len(out)) || hashContent && !matchesXXHash32(checksum, out)) {
		err = fmt.Errorf("size or checksum of the content: %w", ErrMalformed)
	}
	return out, decodeError(Lz4, err)
}

func appendLz4Block(out []byte, block lz4Block, largest int) ([]byte, error) {
	if !matchesXXHash32(block.checksum, block.data) {
		return nil, fmt.Errorf("checksum of a block: %w", ErrMalformed)
	}
	if !block.compressed {
		return append(out, block.data...), nil
	}
	// A block does not state its size, and too little room looks like any other error.
	for room := 4 * len(block.data); ; room *= 4 {
		out = slices.Grow(out, min(room, largest))
		room = min(cap(out)-len(out), largest)
		n, err := lz4.UncompressBlock(block.data, out[len(out):len(out)+room])
		if err == nil || room == largest {
			return out[:len(out)+n], err
		}
	}
}

// matchesXXHash32 is also true without a checksum.
func matchesXXHash32(checksum, content []byte) bool {
	return len(checksum) == 0 || binary.LittleEndian.Uint32(checksum) == xxHash32(content)
}
