package batch_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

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
			cases = append(cases, validation{fmt.Sprintf("%s, %v", name, codec), sent, nil, batch.ErrInvalidRecord, 0})
		}
	}
	return cases
}

func TestValidateRefusesMalformedRecords(t *testing.T) {
	for _, c := range recordCases(t) {
		t.Run(c.name, c.run)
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
		got, err := validation{records: edited(sent, set32(23, 1), set64(35, now-5))}.validate(nil)
		if err != nil {
			t.Fatal(err)
		}
		// A later batch takes the pooled buffer, which the result must not share.
		validation{records: build(t, codec, 3)}.run(t)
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
	builder.Add(now, nil, make([]byte, 16)) // the shortcut leaves the last bytes to the full parser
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
