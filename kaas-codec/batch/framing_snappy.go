package batch

import (
	"bytes"
	"encoding/binary"
)

// snappyProbe is how many elements of a block are checked. A raw block has no magic, and almost any
// bytes begin with a plausible length, but other data breaks the rules of the elements within a few.
const snappyProbe = 32

// framedAsSnappy checks a raw block or a xerial stream that should hold so many records.
func framedAsSnappy(b []byte, count int32) bool {
	size, ok := snappySize(b)
	if !ok || int64(size) < int64(count)*minRecordSize {
		return false
	}
	if !bytes.HasPrefix(b, []byte(xerialMagic)) {
		return beginsAsSnappy(b, true)
	}
	// snappySize has checked the lengths of the blocks.
	for rest, first := b[xerialHeaderSize:], true; len(rest) > 0; first = false {
		end := xerialLengthSize + int(binary.BigEndian.Uint32(rest))
		if !beginsAsSnappy(rest[xerialLengthSize:end], first) {
			return false
		}
		rest = rest[end:]
	}
	return true
}

// beginsAsSnappy follows the first elements of a block with a valid length, without copying
// anything. The first block of a batch must begin with the length of a record.
func beginsAsSnappy(block []byte, first bool) bool {
	size, width := binary.Uvarint(block)
	rest, produced := block[width:], uint64(0)
	for range snappyProbe {
		if len(rest) == 0 {
			return produced == size
		}
		e, ok := readSnappyElement(rest)
		if !ok || !e.literal && (e.offset == 0 || e.offset > produced) {
			return false
		}
		rest = rest[e.header:]
		if e.literal {
			if e.length > uint64(len(rest)) || first && produced == 0 && !beginsRecordLength(rest[0]) {
				return false
			}
			rest = rest[e.length:]
		}
		if produced += e.length; produced > size {
			return false
		}
	}
	return true
}

// beginsRecordLength reports whether a zigzag varint that begins with b can be a record's length.
func beginsRecordLength(b byte) bool { return b&1 == 0 && b>>1 >= minRecordSize-1 }

// snappyElement is literal bytes, or a copy of those that lie offset bytes back.
type snappyElement struct {
	literal        bool
	header         int // bytes of the tag and its argument
	length, offset uint64
}

func readSnappyElement(b []byte) (snappyElement, bool) {
	const (
		literal, shortCopy = 0, 1
		longestInTag       = 60 // longer literals have their length in 1 to 4 further bytes
	)
	kind, high := b[0]&3, uint64(b[0]>>2)
	e := snappyElement{literal: kind == literal, header: [...]int{1, 2, 3, 5}[kind], length: high + 1}
	if e.literal && e.length > longestInTag {
		e.header += int(e.length - longestInTag)
	}
	if e.header > len(b) {
		return e, false
	}
	var argument uint64
	for i, c := range b[1:e.header] {
		argument |= uint64(c) << (8 * i)
	}
	switch {
	case kind == shortCopy:
		e.length, e.offset = 4+high&7, high>>3<<8|argument
	case !e.literal:
		e.offset = argument
	case e.header > 1:
		e.length = argument + 1
	}
	return e, true
}
