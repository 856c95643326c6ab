package batch_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/pierrec/lz4/v4"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// streams collects cases whose records are good, in an unusual or broken compressed stream.
type streams struct {
	t       testing.TB
	records []byte
	count   int32
	cases   []validation
}

// streamCases are refused if they break their format, or if Java or librdkafka cannot read them.
func streamCases(t testing.TB) []validation {
	t.Helper()
	s := &streams{t: t, count: 400}
	s.records = build(t, batch.None, int(s.count))[batch.HeaderSize:]
	for _, codec := range codecs[1:] {
		stream := compress(t, codec, s.records)
		s.refuse("compressed twice", codec, compress(t, codec, stream))
		s.refuse("stream cut short", codec, stream[:len(stream)-9])
		s.refuse("bytes after the stream", codec, stream, []byte("these bytes are not compressed"))
	}
	s.addGzip()
	s.addSnappy()
	s.addLz4Frames()
	s.addZstdFrames()
	s.count = 1
	s.addLz4Blocks()
	s.addZstdHeaders()
	return s.cases
}

func (s *streams) accept(name string, codec batch.Compression, parts ...[]byte) {
	sent := withPayload(s.t, codec, s.count, slices.Concat(parts...))
	s.cases = append(s.cases, validation{name: fmt.Sprintf("%s, %v", name, codec), records: sent})
}

func (s *streams) refuse(name string, codec batch.Compression, parts ...[]byte) {
	s.accept(name, codec, parts...)
	s.cases[len(s.cases)-1].want = batch.ErrInvalidRecord
}

// halves compresses two parts of the records apart.
func (s *streams) halves(codec batch.Compression) (first, second []byte) {
	return compress(s.t, codec, s.records[:500]), compress(s.t, codec, s.records[500:])
}

// changed returns a copy with other bits in one byte. A negative position counts from the end.
func changed(stream []byte, at int, bits byte) []byte {
	stream = bytes.Clone(stream)
	stream[(at+len(stream))%len(stream)] ^= bits
	return stream
}

func (s *streams) addGzip() {
	stream := compress(s.t, batch.Gzip, s.records)
	s.refuse("wrong checksum", batch.Gzip, changed(stream, -5, 1))
	s.refuse("wrong size", batch.Gzip, changed(stream, -4, 1))
	s.refuse("a reserved flag", batch.Gzip, changed(stream, 3, 0x20))
	head, tail := s.halves(batch.Gzip)
	s.refuse("two members", batch.Gzip, head, tail)
	var named bytes.Buffer
	w := gzip.NewWriter(&named)
	w.Header = gzip.Header{Name: "name", Comment: "comment", Extra: []byte("extra")}
	if err := errors.Join(second(w.Write(s.records)), w.Flush(), w.Close()); err != nil {
		s.t.Fatal(err)
	}
	s.accept("a name and a flush", batch.Gzip, named.Bytes())
}

func (s *streams) addSnappy() {
	const headerSize, versionEnd = 16, 11
	stream := compress(s.t, batch.Snappy, s.records)
	s.accept("xerial version 0", batch.Snappy, changed(stream, versionEnd, 1))
	head, tail := s.halves(batch.Snappy)
	s.refuse("two streams", batch.Snappy, head, tail)
	s.accept("an empty block", batch.Snappy, head, []byte("\x00\x00\x00\x01\x00"), tail[headerSize:])
	s.refuse("a block of no bytes", batch.Snappy, head, []byte("\x00\x00\x00\x00"), tail[headerSize:])
	s.refuse("extensions of S2", batch.Snappy, s2.Encode(nil, s.records)) //nolint:staticcheck // The test needs this format.
	var framed bytes.Buffer
	w := s2.NewWriter(&framed, s2.WriterSnappyCompat(), s2.WriterConcurrency(1))
	if err := errors.Join(second(w.Write(s.records)), w.Close()); err != nil {
		s.t.Fatal(err)
	}
	s.refuse("snappy's own framing", batch.Snappy, framed.Bytes())
}

const (
	lz4Header  = "\x04\x22\x4d\x18\x60\x40\x82" // independent blocks of 64 KiB
	lz4EndMark = "\x00\x00\x00\x00"
)

func (s *streams) addLz4Frames() {
	with := func(options ...lz4.Option) []byte {
		var out bytes.Buffer
		w := lz4.NewWriter(&out)
		if err := errors.Join(w.Apply(options...), second(w.Write(s.records)), w.Close()); err != nil {
			s.t.Fatal(err)
		}
		return out.Bytes()
	}
	checked := with(lz4.ChecksumOption(true), lz4.BlockChecksumOption(true), lz4.SizeOption(uint64(len(s.records))))
	s.accept("checksums and a size", batch.Lz4, checked)
	s.refuse("wrong content checksum", batch.Lz4, changed(checked, -1, 1))
	s.refuse("wrong block checksum", batch.Lz4, changed(checked, -9, 1))
	s.refuse("the legacy format", batch.Lz4, with(lz4.LegacyOption(true)))
	stream := compress(s.t, batch.Lz4, s.records)
	blocks := stream[len(lz4Header):]
	s.refuse("wrong header checksum", batch.Lz4, changed(stream, len(lz4Header)-1, 1))
	s.refuse("wrong content size", batch.Lz4, []byte("\x04\x22\x4d\x18\x68\x40\x01\x00\x00\x00\x00\x00\x00\x00\x2c"), blocks)
	s.refuse("linked blocks", batch.Lz4, []byte("\x04\x22\x4d\x18\x40\x40\xc0"), blocks)
	s.refuse("a skippable frame first", batch.Lz4, []byte(skippableFrame), stream)
	s.refuse("a flagged end mark", batch.Lz4, changed(stream, -1, 0x80))
	s.refuse("an empty block", batch.Lz4, []byte(lz4Header+"\x01\x00\x00\x00\x00"), blocks)
	head, tail := s.halves(batch.Lz4)
	s.refuse("two frames", batch.Lz4, head, tail)
	const short = 3
	s.accept("a block of three literals", batch.Lz4, []byte(lz4Header+"\x04\x00\x00\x00\x30"), s.records[:short],
		compress(s.t, batch.Lz4, s.records[short:])[len(lz4Header):])
}

func (s *streams) addLz4Blocks() {
	s.refuse("a match at the end", batch.Lz4, lz4Ending(200, 1, 8, -1))
	s.refuse("no literal at the end", batch.Lz4, lz4Ending(200, 1, 8, 0))
	s.refuse("four literals at the end", batch.Lz4, lz4Ending(200, 1, 8, 4))
	s.accept("five literals at the end", batch.Lz4, lz4Ending(200, 1, 8, 5))
	s.accept("a late match in a small block", batch.Lz4, lz4Ending(200, 1, 4, 5))
	s.refuse("a late match in a full block", batch.Lz4, lz4Ending(64<<10, 1, 6, 5))
	s.accept("the latest match in a full block", batch.Lz4, lz4Ending(64<<10, 1, 7, 5))
}

// lz4Ending is a frame of one block, with one record of size bytes whose value is zeros. The block
// ends with literals before, a match, and literals after it. With after -1, its last token is missing.
func lz4Ending(size, before, match, after int) []byte {
	var record []byte
	for valueSize := size; len(record) != size; valueSize-- {
		body := binary.AppendVarint([]byte{0, 0, 0, 1}, int64(valueSize))
		body = append(body, make([]byte, valueSize+1)...)
		record = append(binary.AppendVarint(nil, int64(len(body))), body...)
	}
	const head = 16 // covers the record's header
	block := appendLz4Sequence(nil, record[:head], size-head-before-match-max(after, 0))
	block = appendLz4Sequence(block, make([]byte, before), match)
	if after >= 0 {
		block = appendLz4Sequence(block, make([]byte, after), 0)
	}
	return slices.Concat([]byte(lz4Header), binary.LittleEndian.AppendUint32(nil, uint32(len(block))), block, []byte(lz4EndMark))
}

// appendLz4Sequence appends literals, and a match that repeats the last byte unless its length is 0.
func appendLz4Sequence(block, literals []byte, match int) []byte {
	continued := func(length int) []byte {
		if length < 15 {
			return nil
		}
		return append(bytes.Repeat([]byte{0xff}, (length-15)/0xff), byte((length-15)%0xff))
	}
	extra := max(match-4, 0)
	block = append(block, byte(min(len(literals), 15)<<4|min(extra, 15)))
	block = slices.Concat(block, continued(len(literals)), literals)
	if match == 0 {
		return block
	}
	return slices.Concat(block, []byte{1, 0}, continued(extra))
}

const (
	skippableFrame = "\x5a\x2a\x4d\x18\x01\x00\x00\x00x" // in lz4 and in zstd
	zstdMagic      = "\x28\xb5\x2f\xfd"
)

func (s *streams) addZstdFrames() {
	stream := compress(s.t, batch.Zstd, s.records)
	s.refuse("wrong checksum", batch.Zstd, changed(stream, -1, 1))
	s.refuse("a byte after the stream", batch.Zstd, stream, []byte{0})
	head, tail := s.halves(batch.Zstd)
	s.accept("two frames", batch.Zstd, head, tail)
	s.accept("an empty frame between", batch.Zstd, head, []byte(zstdMagic+"\x20\x00\x01\x00\x00"), tail)
	s.accept("skippable frames", batch.Zstd, []byte(skippableFrame), head, []byte(skippableFrame), tail, []byte(skippableFrame))
	s.refuse("a skippable frame cut short", batch.Zstd, stream, []byte(skippableFrame[:8]))
}

func (s *streams) addZstdHeaders() {
	const (
		record    = "\x0c\x00\x00\x00\x01\x01\x00"
		rawBlock  = "\x39\x00\x00" + record
		longBlock = "\x4d\x00\x00\x38" + record + "\x00" // compressed, with raw literals and no sequence
	)
	s.accept("a single segment", batch.Zstd, []byte(zstdMagic+"\x20\x07"+rawBlock))
	s.refuse("wrong frame size", batch.Zstd, []byte(zstdMagic+"\x20\x08"+rawBlock))
	s.refuse("a dictionary", batch.Zstd, []byte(zstdMagic+"\x21\x05\x07"+rawBlock))
	s.refuse("a reserved bit", batch.Zstd, []byte(zstdMagic+"\x28\x07"+rawBlock))
	s.accept("a block larger than its content", batch.Zstd, []byte(zstdMagic+"\x00\x00"+longBlock))
	s.refuse("a block larger than its single segment", batch.Zstd, []byte(zstdMagic+"\x20\x07"+longBlock))
	// A Huffman table for 0 and 1, the sizes of three streams, and a literal in each of four.
	const fourLiterals = "\x46\x00\x03" + "\x80\x10" + "\x01\x00\x01\x00\x01\x00" + "\x02\x03\x03\x02"
	s.refuse("four literals in four streams", batch.Zstd, []byte(zstdMagic+"\x00\x00"+"\x18\x00\x00"+record[:3]+"\x85\x00\x00"+fourLiterals+"\x00"))
	s.accept("a window of 128 MiB", batch.Zstd, []byte(zstdMagic+"\x00\x88"+rawBlock))
	s.refuse("a window of 144 MiB", batch.Zstd, []byte(zstdMagic+"\x00\x89"+rawBlock))
	s.cases[len(s.cases)-1].want = batch.ErrTooLarge
}
