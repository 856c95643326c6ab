package batch_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

func always(r *batch.Rules) { r.AlwaysDecompress = true }

// compress takes any bytes, which a Builder does not.
func compress(t testing.TB, codec batch.Compression, content []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	var err error
	switch codec {
	case batch.Gzip:
		w := gzip.NewWriter(&out)
		err = errors.Join(second(w.Write(content)), w.Close())
	case batch.Snappy:
		return xerial.Encode(nil, content)
	case batch.Lz4:
		w := lz4.NewWriter(&out)
		err = errors.Join(w.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false)), second(w.Write(content)), w.Close())
	case batch.Zstd:
		w, _ := zstd.NewWriter(&out, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<16))
		err = errors.Join(second(w.Write(content)), w.Close())
	default:
		return content
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// compressed returns an uncompressed batch in the codec, with the rest of its header unchanged.
func compressed(t testing.TB, codec batch.Compression, plain batch.Batch) batch.Batch {
	t.Helper()
	b := slices.Concat(plain[:batch.HeaderSize], compress(t, codec, plain[batch.HeaderSize:]))
	return edited(b, set32(8, int32(len(b)-12)), set16(21, plain.Attributes()|int16(codec)))
}

// recordCases have one flaw each, after a good record, in every codec.
func recordCases(t testing.TB) (cases []validation) {
	t.Helper()
	// A record: length, attributes, timestamp delta, offset delta, key, value, header count.
	const good = "\x0c\x00\x00\x00\x01\x01\x00"
	record := func(body string) string { return string(binary.AppendVarint(nil, int64(len(body)))) + body }
	for name, flawed := range map[string]string{
		"missing record":          "",
		"uncounted record":        record("\x00\x00\x02\x01\x01\x00") + record("\x00\x00\x04\x01\x01\x00"),
		"byte after the records":  record("\x00\x00\x02\x01\x01\x00") + "\x00",
		"record cut short":        record("\x00\x00\x02\x01\x08abcd\x00")[:9],
		"empty record":            "\x00",
		"negative record length":  "\x01\x00\x00\x02\x01\x01\x00",
		"key beyond its record":   record("\x00\x00\x02\x64\x01\x00"),
		"value beyond its record": record("\x00\x00\x02\x01\x64\x00"),
		"value of 2 GiB":          record("\x00\x00\x02\x01\xfe\xff\xff\xff\x0f\x00"),
		"no header count":         record("\x00\x00\x02\x01\x02v"),
		"negative header count":   record("\x00\x00\x02\x01\x01\x01"),
		"missing header":          record("\x00\x00\x02\x01\x01\x04\x02k\x01"),
		"uncounted header":        record("\x00\x00\x02\x01\x01\x00\x02k\x01"),
		"null header key":         record("\x00\x00\x02\x01\x01\x02\x01\x01"),
		"long header key":         record("\x00\x00\x02\x01\x01\x02\x64k\x01"),
		"long header value":       record("\x00\x00\x02\x01\x01\x02\x02k\x64"),
		"key length of -2":        record("\x00\x00\x02\x03\x01\x00"),
		"value length of -2":      record("\x00\x00\x02\x01\x03\x00"),
		"length in six bytes":     record("\x00\x00\x02\x01\x82\x80\x80\x80\x80\x00v\x00"),
		"offset above 32 bits":    record("\x00\x00\x82\x80\x80\x80\x10\x01\x01\x00"),
		"timestamp above 64 bits": record("\x00\x80\x80\x80\x80\x80\x80\x80\x80\x80\x02\x02\x01\x01\x00"),
		"timestamp in 11 bytes":   record("\x00\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x00\x02\x01\x01\x00"),
	} {
		for _, codec := range codecs {
			sent := compressed(t, codec, withPayload(t, batch.None, 2, []byte(good+flawed)))
			cases = append(cases, validation{fmt.Sprintf("%s, %v", name, codec), sent, always, batch.ErrInvalidRecord, 0})
		}
	}
	return cases
}

// streamCases have good records in a compressed stream that some consumer cannot read.
func streamCases(t testing.TB) (cases []validation) {
	t.Helper()
	const count = 400
	records := build(t, batch.None, count)[batch.HeaderSize:]
	add := func(name string, codec batch.Compression, payload ...[]byte) {
		sent := withPayload(t, codec, count, slices.Concat(payload...))
		cases = append(cases, validation{fmt.Sprintf("%s, %v", name, codec), sent, always, batch.ErrInvalidRecord, 0})
	}
	for _, codec := range codecs[1:] {
		stream := compress(t, codec, records)
		add("compressed twice", codec, compress(t, codec, stream))
		add("stream cut short", codec, stream[:len(stream)-9])
		add("bytes after the stream", codec, stream, []byte("these bytes are not compressed"))
	}
	wrongSum := compress(t, batch.Gzip, records)
	wrongSum[len(wrongSum)-5]++
	add("wrong checksum", batch.Gzip, wrongSum)
	for name, option := range map[string]lz4.Option{"block": lz4.BlockChecksumOption(true), "content": lz4.ChecksumOption(true)} {
		var out bytes.Buffer
		w := lz4.NewWriter(&out)
		if err := errors.Join(w.Apply(lz4.ChecksumOption(false), option), second(w.Write(records)), w.Close()); err != nil {
			t.Fatal(err)
		}
		out.Bytes()[out.Len()-map[string]int{"block": 5, "content": 1}[name]]++ // the end mark is between them
		add("wrong "+name+" checksum", batch.Lz4, out.Bytes())
		if last := &cases[len(cases)-1]; name == "content" {
			if _, err := firstError(last.records, 0); !errors.Is(err, batch.ErrMalformed) {
				t.Errorf("reading a wrong content checksum: %v", err)
			}
			last.want = nil // as in Kafka, only consumers check it
		}
	}
	const sized = "\x04\x22\x4d\x18\x68\x40\x01\x00\x00\x00\x00\x00\x00\x00\x2c" // states one byte
	add("wrong content size", batch.Lz4, []byte(sized), compress(t, batch.Lz4, records)[7:])
	add("two frames", batch.Lz4, compress(t, batch.Lz4, records[:500]), compress(t, batch.Lz4, records[500:]))
	// The extensions come later than the check of the framing looks.
	block := binary.AppendUvarint(nil, uint64(len(records)))
	for _, c := range records[:100] {
		block = append(block, 0, c) // a literal of one byte
	}
	extended := s2.Encode(nil, records[100:])
	_, sizeBytes := binary.Uvarint(extended)
	add("extensions of S2", batch.Snappy, block, extended[sizeBytes:])
	return cases
}

func TestValidateRefusesMalformedRecords(t *testing.T) {
	for _, c := range slices.Concat(recordCases(t), streamCases(t)) {
		t.Run(c.name, c.run)
	}
}

func TestValidateDecompressesWhereTheHeaderCouldDoHarm(t *testing.T) {
	const minute, month = 60_000, 30 * 24 * 3600_000
	for _, c := range []struct {
		name    string
		claimed int64
		rules   func(*batch.Rules)
		checked bool
	}{
		{"now", now, nil, false},
		{"a minute old", now - minute, nil, false},
		{"older", now - minute - 1, nil, true},
		{"a month old", now - month, nil, true},
		{"a minute ahead", now + minute, nil, false},
		{"further ahead", now + minute + 1, nil, true},
		{"the largest timestamp", math.MaxInt64, nil, true},
		{"always", now, always, true},
		{"no clock", now - month, func(r *batch.Rules) { r.Now = 0 }, false},
	} {
		for _, codec := range codecs[1:] {
			t.Run(fmt.Sprintf("%s, %v", c.name, codec), func(t *testing.T) {
				sent := edited(compressed(t, codec, timed(t, now-month, now+7)), set64(35, c.claimed))
				var wires batch.Tripwires
				got, err := validation{records: sent, rules: c.rules}.validate(&wires)
				if err != nil {
					t.Fatal(err)
				}
				want, counts := c.claimed, batch.Counts{}
				if c.checked {
					want, counts = now+7, batch.Counts{Decoded: 1}
				}
				if onlyBatch(t, got); got.MaxTimestamp() != want || wires.Snapshot()[batch.SiteValidation] != counts {
					t.Errorf("maximum timestamp %d, want %d; counted %v", got.MaxTimestamp(), want, wires.Snapshot())
				}
				if !bytes.Equal(got[batch.HeaderSize:], sent[batch.HeaderSize:]) {
					t.Error("the records were encoded again")
				}
			})
		}
	}
}

func TestCorrectionKeepsTheProducer(t *testing.T) {
	for _, codec := range codecs {
		builder := batch.NewBuilder()
		builder.Compression, builder.Transactional = codec, true
		builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = 5, 2, 40
		builder.AddAt(1, now-5, nil, []byte("a"))
		builder.AddAt(7, now, nil, []byte("b"))
		sent, err := builder.Build()
		if err != nil {
			t.Fatal(err)
		}
		got, err := validation{records: edited(sent, set32(23, 1), set64(35, now-5)), rules: always}.validate(nil)
		if err != nil {
			t.Fatal(err)
		}
		// A later batch takes the pooled buffer, which the result must not share.
		validation{records: build(t, codec, 3), rules: always}.run(t)
		if !got.Transactional() || got.ProducerID() != 5 || got.ProducerEpoch() != 2 || got.LastSequence() != 41 || got.MaxTimestamp() != now {
			t.Errorf("%v: header %x", codec, []byte(got[:batch.HeaderSize]))
		}
		sameRecords(t, plainRecords(t, onlyBatch(t, got)), []plainRecord{
			{offset: 0, timestamp: now - 5, value: []byte("a")}, {offset: 1, timestamp: now, value: []byte("b")},
		})
	}
}

// Validate has a shortcut for plain records, which Records lacks.
func TestValidateAgreesWithRecordsOnEveryWrongByte(t *testing.T) {
	builder := batch.NewBuilder()
	builder.Add(now, nil, []byte("v"))
	builder.Add(now+100, []byte("k"), make([]byte, 70), batch.Header{Key: "h"})
	builder.Add(now-3, []byte("k"), nil)
	builder.Add(now, nil, nil)
	good, err := builder.Build()
	if err != nil {
		t.Fatal(err)
	}
	for at := batch.HeaderSize; at < len(good); at++ {
		for value := range 256 {
			sent := edited(good, func(b []byte) { b[at] = byte(value) })
			_, unreadable := firstError(sent, 0)
			got, err := validation{records: sent}.validate(nil)
			if (err == nil) != (unreadable == nil) {
				t.Fatalf("byte %d is %d: Validate says %v, and Records %v", at, value, err, unreadable)
			}
			if err != nil {
				continue
			}
			largest := batch.NoTimestamp
			for i, record := range collect(t, got) {
				if largest = max(largest, got.BaseTimestamp()+record.TimestampDelta); int(record.OffsetDelta) != i {
					t.Fatalf("byte %d is %d: record %d has the offset %d", at, value, i, record.OffsetDelta)
				}
			}
			if got.MaxTimestamp() != largest {
				t.Fatalf("byte %d is %d: maximum timestamp %d, want %d", at, value, got.MaxTimestamp(), largest)
			}
		}
	}
}
