package batch_test

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
	"strings"
	"testing"

	"github.com/klauspost/compress/s2"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// Every answer below was seen on Apache Kafka 3.7.2, or is stricter where Kafka answers with an
// unknown server error or drops bytes silently.
func headerCases(t testing.TB) []validation {
	t.Helper()
	b := build(t, batch.None, 3)
	gzip := build(t, batch.Gzip, 3)
	return []validation{
		{"null records", nil, nil, batch.ErrInvalidRecord, 0},
		{"empty records", []byte{}, nil, batch.ErrInvalidRecord, 0},
		{"null records in v2", nil, version(2), batch.ErrInvalidRecord, 0},
		{"cut before magic", b[:16], nil, batch.ErrInvalidRecord, 0},
		{"cut in header", b[:60], nil, batch.ErrInvalidRecord, 0},
		{"cut in records", b[:len(b)-1], nil, batch.ErrInvalidRecord, 0},
		{"cut in v2", b[:len(b)-1], version(2), batch.ErrInvalidRecord, 0},
		{"two batches", append(bytes.Clone(b), b...), nil, batch.ErrInvalidRecord, 0},
		{"two compressed batches", append(bytes.Clone(gzip), gzip...), nil, batch.ErrInvalidRecord, 0},
		{"two batches in v2", append(bytes.Clone(b), b...), version(2), batch.ErrInvalidRecord, 0},
		{"bytes behind", append(bytes.Clone(b), 1), nil, batch.ErrInvalidRecord, 0},
		{"one batch in v0", b, version(0), nil, 0},
		{"one batch in v3", b, version(3), nil, 0},
		{"magic 0 in v3", golden(t, "v0-none"), version(3), batch.ErrInvalidRecord, 0},
		{"magic 1 in v9", golden(t, "v1-gzip"), nil, batch.ErrInvalidRecord, 0},
		{"magic 3", edited(b, set8(16, 3)), nil, batch.ErrCorrupt, 0},
		{"magic 3 in v2", edited(b, set8(16, 3)), version(2), batch.ErrCorrupt, 0},
		{"magic -1", edited(b, set8(16, -1)), nil, batch.ErrCorrupt, 0},
		{"negative length", edited(b, set32(8, -1)), nil, batch.ErrCorrupt, 0},
		{"length below the header", edited(b, set32(8, 48)), nil, batch.ErrCorrupt, 0},
		{"wrong CRC", func() []byte { c := bytes.Clone(b); c[17]++; return c }(), nil, batch.ErrCorrupt, 0},
		{"changed record", func() []byte { c := bytes.Clone(b); c[len(c)-1]++; return c }(), nil, batch.ErrCorrupt, 0},
		{"base offset 5", edited(b, set64(0, 5)), nil, batch.ErrInvalidRecord, 0},
		{"base offset 5 in v2", edited(b, set64(0, 5)), version(2), batch.ErrInvalidRecord, 0},
		{"no records", edited(b, set32(57, 0), set32(23, -1)), nil, batch.ErrInvalidRecord, 0},
		{"negative count", edited(b, set32(57, -1)), nil, batch.ErrInvalidRecord, 0},
		{"count above offsets", edited(b, set32(57, 4)), nil, batch.ErrInvalidRecord, 0},
		{"count below offsets", edited(b, set32(23, 5)), nil, batch.ErrInvalidRecord, 0},
		{"offsets overflow", edited(b, set32(57, math.MinInt32), set32(23, math.MaxInt32)), nil, batch.ErrInvalidRecord, 0},
		{"more records than bytes", edited(b, set32(57, 1<<30), set32(23, 1<<30-1)), nil, batch.ErrInvalidRecord, 0},
		{"more records than a batch may become", edited(gzip, set32(57, 19173962), set32(23, 19173961)), nil, batch.ErrInvalidRecord, 0},
		{"control batch", edited(b, set16(21, 0x20)), nil, batch.ErrInvalidRecord, 0},
		{"transactional batch", edited(b, set16(21, 0x10), set64(43, 5), set32(53, 0)), nil, nil, 0},
		{"producer without sequence", edited(b, set64(43, 5)), nil, batch.ErrInvalidRecord, 0},
		{"negative producer id", edited(b, set64(43, -5)), nil, nil, 0},
		{"unknown codec", edited(b, set16(21, 5)), nil, batch.ErrInvalidRecord, 0},
		{"just small enough", b, maxBytes(len(b)), nil, 0},
		{"one byte too large", b, maxBytes(len(b) - 1), batch.ErrTooLarge, 0},
		{"as large as a segment", b, segmentBytes(len(b)), nil, 0},
		{"larger than a segment", b, segmentBytes(len(b) - 1), batch.ErrLargerThanSegment, 0},
		{"larger than a segment when stored", gzip, func(r *batch.Rules) { r.SegmentBytes, r.Compression = len(b)-1, batch.None }, batch.ErrLargerThanSegment, 0},
		{"larger than a segment and than allowed", b, func(r *batch.Rules) { r.SegmentBytes, r.MaxBytes = len(b)-1, len(b)-1 }, batch.ErrTooLarge, 0},
		{"zstd in v6", build(t, batch.Zstd, 1), version(6), batch.ErrUnsupportedCompression, 0},
		{"zstd in v7", build(t, batch.Zstd, 1), version(7), nil, 0},
		{"append time on a topic with append time", edited(b, set16(21, 0x08)), appendTime, batch.ErrInvalidTimestamp, 3},
		{"append time and no time", edited(b, set16(21, 0x08), set64(35, -1)), nil, batch.ErrInvalidTimestamp, 3},
	}
}

// structureCases are batches whose header is right.
func structureCases(t testing.TB) []validation {
	t.Helper()
	// A record: length, attributes, timestamp delta, offset delta, key, value, header count.
	plain := func(count int32, payload ...byte) []byte { return withPayload(t, batch.None, count, payload) }
	coded := func(codec batch.Compression, payload string) []byte { return withPayload(t, codec, 1, []byte(payload)) }
	good := build(t, batch.None, 3)
	counted := func(count int32) []byte { return edited(good, set32(57, count), set32(23, count-1)) }
	padded := append(bytes.Clone(good[batch.HeaderSize:]), 0, 0, 0, 0, 0, 0, 0, 0)
	raw := s2.EncodeSnappy(nil, []byte{12, 0, 0, 0, 1, 1, 0})
	flagged := func(codec batch.Compression) []byte { return withPayload(t, codec, 3, good[batch.HeaderSize:]) }
	cut := func(codec batch.Compression) []byte {
		whole := build(t, codec, 3)
		return withPayload(t, codec, 3, whole[batch.HeaderSize:batch.HeaderSize+3])
	}
	return []validation{
		{"a good record", plain(1, 12, 0, 0, 0, 1, 1, 0), nil, nil, 0},
		{"a count above the records", counted(4), nil, batch.ErrInvalidRecord, 0},
		{"a count below the records", counted(2), nil, batch.ErrInvalidRecord, 0},
		{"bytes behind the records", withPayload(t, batch.None, 3, padded), nil, batch.ErrInvalidRecord, 0},
		{"a length beyond the end", plain(1, 14, 0, 0, 0, 1, 1, 0), nil, batch.ErrInvalidRecord, 0},
		{"a length of 2 GiB", plain(1, 0xfe, 0xff, 0xff, 0xff, 0x0f, 0, 0), nil, batch.ErrInvalidRecord, 0},
		{"a length of zero", plain(1, 0, 0, 0, 0, 0, 0, 0), nil, batch.ErrInvalidRecord, 0},
		{"a negative length", plain(1, 1, 0, 0, 0, 0, 0, 0), nil, batch.ErrInvalidRecord, 0},
		{"lengths in five bytes", plain(2, 0x8c, 0x80, 0x80, 0x80, 0, 0, 0, 0, 1, 1, 0, 0x8c, 0x80, 0x80, 0x80, 0, 0, 0, 2, 1, 1, 0), nil, nil, 0},
		{"lengths that differ in the fifth byte", plain(2, 0x8c, 0x80, 0x80, 0x80, 0, 0, 0, 0, 1, 1, 0, 0x8c, 0x80, 0x80, 0x80, 1, 0, 0, 2, 1, 1, 0), nil, batch.ErrInvalidRecord, 0},
		{"a length without end", plain(1, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80), nil, batch.ErrInvalidRecord, 0},
		{"a length too small for the parts", plain(1, 10, 0, 0, 0, 1, 1, 0), nil, batch.ErrInvalidRecord, 0},
		{"bytes behind the headers", plain(1, 14, 0, 0, 0, 1, 1, 0, 9), nil, batch.ErrInvalidRecord, 0},
		{"a key beyond the record", plain(1, 12, 0, 0, 0, 100, 1, 0), nil, batch.ErrInvalidRecord, 0},
		{"a value beyond the record", plain(1, 12, 0, 0, 0, 1, 100, 0), nil, batch.ErrInvalidRecord, 0},
		{"a negative header count", plain(1, 12, 0, 0, 0, 1, 1, 1), nil, batch.ErrInvalidRecord, 0},
		{"a header count without headers", plain(1, 12, 0, 0, 0, 1, 1, 2), nil, batch.ErrInvalidRecord, 0},
		{"a header without key", plain(1, 16, 0, 0, 0, 1, 1, 2, 1, 1), nil, batch.ErrInvalidRecord, 0},
		{"a header", plain(1, 16, 0, 0, 0, 1, 1, 2, 0, 1), nil, nil, 0},
		{"offset deltas that skip", plain(2, 12, 0, 0, 2, 1, 1, 0, 12, 0, 0, 8, 1, 1, 0), nil, nil, 0},
		{"an offset delta below zero", plain(1, 12, 0, 0, 1, 1, 1, 0), nil, nil, 0},
		{"record attributes", plain(1, 12, 77, 0, 0, 1, 1, 0), nil, nil, 0},
		{"nothing, gzip", coded(batch.Gzip, ""), nil, batch.ErrInvalidRecord, 0},
		{"nothing, snappy", coded(batch.Snappy, ""), nil, batch.ErrInvalidRecord, 0},
		{"nothing, lz4", coded(batch.Lz4, ""), nil, batch.ErrInvalidRecord, 0},
		{"nothing, zstd", coded(batch.Zstd, ""), nil, batch.ErrInvalidRecord, 0},
		{"no gzip", coded(batch.Gzip, strings.Repeat("x", 99)), nil, batch.ErrInvalidRecord, 0},
		{"no snappy", coded(batch.Snappy, strings.Repeat("\xff", 99)), nil, batch.ErrInvalidRecord, 0},
		{"no lz4", coded(batch.Lz4, strings.Repeat("x", 99)), nil, batch.ErrInvalidRecord, 0},
		{"no zstd", coded(batch.Zstd, strings.Repeat("x", 99)), nil, batch.ErrInvalidRecord, 0},
		{"plain records, gzip", flagged(batch.Gzip), nil, batch.ErrInvalidRecord, 0},
		{"plain records, snappy", flagged(batch.Snappy), nil, batch.ErrInvalidRecord, 0},
		{"plain records, lz4", flagged(batch.Lz4), nil, batch.ErrInvalidRecord, 0},
		{"plain records, zstd", flagged(batch.Zstd), nil, batch.ErrInvalidRecord, 0},
		{"raw snappy", withPayload(t, batch.Snappy, 1, raw), nil, nil, 0},
		{"zstd behind a skippable frame", withPayload(t, batch.Zstd, 1, append([]byte("\x5a\x2a\x4d\x18\x01\x00\x00\x00x"), build(t, batch.Zstd, 1)[batch.HeaderSize:]...)), nil, nil, 0},
		{"cut in the header, gzip", cut(batch.Gzip), nil, batch.ErrInvalidRecord, 0},
		{"cut in the header, snappy", cut(batch.Snappy), nil, batch.ErrInvalidRecord, 0},
		{"cut in the header, lz4", cut(batch.Lz4), nil, batch.ErrInvalidRecord, 0},
		{"cut in the header, zstd", cut(batch.Zstd), nil, batch.ErrInvalidRecord, 0},
	}
}

func keyCases(t testing.TB) []validation {
	t.Helper()
	mixed := [][]byte{[]byte("a"), nil, {}, nil}
	return []validation{
		{"all keyed", keyed(t, batch.None, []byte("a"), []byte{}), compacted, nil, 0},
		{"some without", keyed(t, batch.None, mixed...), compacted, batch.ErrInvalidRecord, 2},
		{"some without, zstd", keyed(t, batch.Zstd, mixed...), compacted, batch.ErrInvalidRecord, 2},
		{"other topic", keyed(t, batch.None, mixed...), nil, nil, 0},
		{"legacy", golden(t, "v1-none"), func(r *batch.Rules) { r.Version, r.Compacted = 2, true }, batch.ErrInvalidRecord, 8},
		{"legacy gzip", golden(t, "v0-gzip"), func(r *batch.Rules) { r.Version, r.Compacted = 2, true }, batch.ErrInvalidRecord, 8},
		{"recompressed", keyed(t, batch.Lz4, mixed...), func(r *batch.Rules) { r.Compression, r.Compacted = batch.Gzip, true }, batch.ErrInvalidRecord, 2},
	}
}

func boundCases(t testing.TB) []validation {
	t.Helper()
	bad := timed(t, now, now-1001, batch.NoTimestamp, now+1000, now+1001)
	return []validation{
		{"no bounds", timed(t, 0, math.MaxInt64/2), nil, nil, 0},
		{"at the bounds", timed(t, now-1000, now+1000), bounded, nil, 0},
		{"none", timed(t, batch.NoTimestamp), bounded, nil, 0},
		{"two beyond", bad, bounded, batch.ErrInvalidTimestamp, 2},
		{"far past", timed(t, math.MinInt64+1), bounded, batch.ErrInvalidTimestamp, 1},
		{"far future", timed(t, math.MaxInt64), bounded, batch.ErrInvalidTimestamp, 1},
		{"before only", timed(t, math.MaxInt64, now-1001), func(r *batch.Rules) { r.MaxBefore = 1000 }, batch.ErrInvalidTimestamp, 1},
		{"append time", bad, func(r *batch.Rules) { bounded(r); appendTime(r) }, nil, 0},
		{"legacy", golden(t, "v1-lz4"), func(r *batch.Rules) { bounded(r); r.Version, r.Now = 2, now+1010 }, batch.ErrInvalidTimestamp, 4},
		{"legacy without timestamps", golden(t, "v0-lz4"), func(r *batch.Rules) { bounded(r); r.Version = 2 }, nil, 0},
		{"a bad key as well", keyed(t, batch.None, nil), func(r *batch.Rules) { bounded(r); compacted(r); r.Now = 0 }, batch.ErrInvalidRecord, 1},
	}
}

func legacyCases(t testing.TB) []validation {
	t.Helper()
	plain, wrapped := golden(t, "v1-none"), golden(t, "v1-gzip")
	with := func(set []byte, edit func([]byte)) []byte {
		changed := bytes.Clone(set)
		edit(changed)
		size := binary.BigEndian.Uint32(changed[8:])
		binary.BigEndian.PutUint32(changed[12:], crc32.ChecksumIEEE(changed[16:12+size]))
		return changed
	}
	return []validation{
		{"messages", plain, version(2), nil, 0},
		{"wrapper", wrapped, version(0), nil, 0},
		{"cut", plain[:len(plain)-3], version(2), batch.ErrInvalidRecord, 0},
		{"cut in header", append(bytes.Clone(plain), 0, 0), version(2), batch.ErrInvalidRecord, 0},
		{"formats mixed", append(bytes.Clone(plain), golden(t, "v0-none")...), version(2), batch.ErrInvalidRecord, 0},
		{"batch behind", append(bytes.Clone(plain), golden(t, "v2-none")...), version(2), batch.ErrInvalidRecord, 0},
		{"behind a batch", append(golden(t, "v2-none"), plain...), version(2), batch.ErrInvalidRecord, 0},
		{"two wrappers", append(bytes.Clone(wrapped), wrapped...), version(2), batch.ErrInvalidRecord, 0},
		{"wrapper behind message", append(bytes.Clone(plain), wrapped...), version(2), batch.ErrInvalidRecord, 0},
		{"wrong CRC of the last message", func() []byte { c := bytes.Clone(plain); c[len(c)-1]++; return c }(), version(2), batch.ErrCorrupt, 0},
		{"wrong CRC of the wrapper", func() []byte { c := bytes.Clone(wrapped); c[12]++; return c }(), version(2), batch.ErrCorrupt, 0},
		{"size too small", func() []byte { c := bytes.Clone(plain); set32(8, 13)(c); return c }(), version(2), batch.ErrCorrupt, 0},
		{"negative size", func() []byte { c := bytes.Clone(plain); set32(8, -1)(c); return c }(), version(2), batch.ErrCorrupt, 0},
		{"wrapper offset 0", with(wrapped, set64(0, 0)), version(2), nil, 0},
		{"wrapper offset below the last inner one", with(wrapped, set64(0, 5)), version(2), batch.ErrInvalidRecord, 0},
		{"zstd wrapper", with(wrapped, set8(17, 4)), version(2), batch.ErrInvalidRecord, 0},
		{"unknown codec", with(wrapped, set8(17, 6)), version(2), batch.ErrInvalidRecord, 0},
		{"other codec", with(wrapped, set8(17, 3)), version(2), batch.ErrInvalidRecord, 0},
		{"append time on a topic with append time", golden(t, "v1-gzip-appendtime"), func(r *batch.Rules) { r.Version, r.AppendTime = 2, true }, batch.ErrInvalidTimestamp, 40},
		{"one message too large", plain, func(r *batch.Rules) { r.Version, r.MaxBytes = 2, 300 }, batch.ErrTooLarge, 0},
		{"too large as a batch", plain, func(r *batch.Rules) { r.Version, r.MaxBytes = 2, 5000 }, batch.ErrTooLarge, 0},
		{"wrapper too large", wrapped, func(r *batch.Rules) { r.Version, r.MaxBytes = 2, len(wrapped)-1 }, batch.ErrTooLarge, 0},
		{"too much inside", wrapped, func(r *batch.Rules) { r.Version, r.MaxDecompressed = 2, 5000 }, batch.ErrTooLarge, 0},
	}
}
