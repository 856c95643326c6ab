// Package gunzip decodes the usual gzip stream (RFC 1951, RFC 1952) from one buffer into another.
//
// Go's libraries read a byte at a time and copy through a window, which is slower than the zlib
// that Kafka uses. This decoder is only a shortcut: it succeeds if the result has the stream's
// checksum, and leaves everything unusual or wrong to a library.
package gunzip

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
)

const (
	plainHeader             = "\x1f\x8b\x08\x00" // magic, deflate, no optional field
	headerSize, trailerSize = 10, 8
	wordSize                = 8
	// maxRatio bounds the memory that is allocated for a size that the stream only claims.
	maxRatio = 32
)

// Decode returns the content of src, in dst's memory if that is large enough. It is false unless
// src is one valid member without optional fields, of at most limit bytes, and also for a few rare
// encodings. It may overwrite dst then.
func Decode(dst, src []byte, limit int) (content []byte, ok bool) {
	if len(src) <= headerSize+trailerSize || !bytes.HasPrefix(src, []byte(plainHeader)) {
		return nil, false
	}
	trailer := src[len(src)-trailerSize:]
	size := int64(binary.LittleEndian.Uint32(trailer[4:]))
	if size > int64(limit) || size > max(int64(cap(dst)), maxRatio*int64(len(src))) {
		return nil, false
	}
	room := int(size) + wordSize // matches are copied in whole words
	d := decoder{in: src, at: headerSize, out: slices.Grow(dst[:0], room)[:room]}
	for last := false; !last; {
		if last = d.take(1) == 1; !d.block() {
			return nil, false
		}
	}
	content = d.out[:d.written]
	return content, d.align() == len(src)-trailerSize && d.written == int(size) &&
		crc32.ChecksumIEEE(content) == binary.LittleEndian.Uint32(trailer)
}

type decoder struct {
	in      []byte
	at      int    // the next byte of in to load
	bits    uint64 // loaded and not yet taken, the next one lowest
	count   uint   // of bits
	out     []byte
	written int

	literals, distances code
}

// wordAt reads zeros beyond the end.
func wordAt(b []byte, at int) uint64 {
	if at+wordSize <= len(b) {
		return binary.LittleEndian.Uint64(b[at:])
	}
	var word [wordSize]byte
	copy(word[:], b[min(at, len(b)):])
	return binary.LittleEndian.Uint64(word[:])
}

// load makes count at least 56.
func (d *decoder) load() {
	d.bits |= wordAt(d.in, d.at) << d.count
	d.at, d.count = d.at+int(63-d.count)>>3, d.count|56
}

func (d *decoder) take(count uint) int {
	d.load()
	value := int(d.bits & (1<<count - 1))
	d.bits, d.count = d.bits>>count, d.count-count
	return value
}

// align drops the rest of the current byte, and returns the position of the next one.
func (d *decoder) align() int {
	d.at, d.bits, d.count = d.at-int(d.count>>3), 0, 0
	return d.at
}

func (d *decoder) block() bool {
	const stored, fixed, dynamic = 0, 1, 2
	switch d.take(2) {
	case stored:
		d.align()
		size, inverted := d.take(16), d.take(16)
		start := d.align()
		if size != inverted^0xffff || start+size > len(d.in) || d.written+size > len(d.out) {
			return false
		}
		d.at, d.written = start+size, d.written+copy(d.out[d.written:], d.in[start:start+size])
		return true
	case fixed:
		return d.useFixedCodes() && d.symbols()
	case dynamic:
		return d.readCodes() && d.symbols()
	}
	return false
}

// symbols decodes up to the end of a block. It keeps the decoder's state in registers.
func (d *decoder) symbols() bool {
	in, at, bits, count := d.in, d.at, d.bits, d.count
	out, written := d.out, d.written
	for written <= len(out)-wordSize {
		// A length and a distance, each with its extra bits, take at most 48 bits.
		bits |= wordAt(in, at) << (count & 63)
		at, count = at+int(63-count)>>3, count|56
		s := d.literals.decode(bits)
		bits, count = bits>>s.size(), count-s.size()
		if s&isLiteral != 0 {
			out[written] = byte(s.base())
			written++
			continue
		}
		if s&isMatch == 0 {
			d.at, d.bits, d.count, d.written = at, bits, count, written
			return s&isEnd != 0
		}
		end := written + s.value(bits)
		bits, count = bits>>s.extra(), count-s.extra()
		s = d.distances.decode(bits)
		bits, count = bits>>s.size(), count-s.size()
		from := written - s.value(bits)
		bits, count = bits>>s.extra(), count-s.extra()
		if s&isMatch == 0 || from < 0 || end > len(out)-wordSize {
			return false
		}
		if written-from < wordSize {
			for ; written < end; written, from = written+1, from+1 {
				out[written] = out[from]
			}
		}
		for ; written < end; written, from = written+wordSize, from+wordSize {
			binary.LittleEndian.PutUint64(out[written:written+wordSize], binary.LittleEndian.Uint64(out[from:from+wordSize]))
		}
		written = end
	}
	return false
}
