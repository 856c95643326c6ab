package batch_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-codec/internal/testtier"
)

// randomRecords are uncompressed records with values of zeros, text or noise, up to several blocks
// long.
func randomRecords(random *rand.Rand) (records []byte, count int32) {
	count = 1 + random.Int32N(4)
	alphabet := [...]int{1, 4, 26, 256}[random.IntN(4)]
	for delta := range int64(count) {
		value := make([]byte, random.IntN(1<<random.IntN(17)))
		for i := range value {
			value[i] = byte(random.IntN(alphabet))
		}
		record := binary.AppendVarint([]byte{0}, delta*random.Int64N(1000))
		record = binary.AppendVarint(binary.AppendVarint(record, delta), -1)
		record = append(append(binary.AppendVarint(record, int64(len(value))), value...), 0)
		records = append(binary.AppendVarint(records, int64(len(record))), record...)
	}
	return records, count
}

type encoding struct {
	codec  batch.Compression
	encode func(records []byte) []byte
}

// encodings are ways in which clients compress.
func encodings(t *testing.T) map[string]encoding {
	t.Helper()
	check := func(errs ...error) {
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	stream := func(open func(io.Writer) io.WriteCloser) func([]byte) []byte {
		return func(records []byte) []byte {
			var out bytes.Buffer
			w := open(&out)
			_, err := w.Write(records)
			check(err, w.Close())
			return out.Bytes()
		}
	}
	gzipped := func(level int, header gzip.Header) encoding {
		return encoding{batch.Gzip, stream(func(out io.Writer) io.WriteCloser {
			w, err := gzip.NewWriterLevel(out, level)
			check(err)
			w.Header = header
			return w
		})}
	}
	lz4ed := func(options ...lz4.Option) encoding {
		return encoding{batch.Lz4, stream(func(out io.Writer) io.WriteCloser {
			w := lz4.NewWriter(out)
			check(w.Apply(options...))
			return w
		})}
	}
	z, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<16))
	check(err)
	return map[string]encoding{
		"gzip":              gzipped(gzip.BestSpeed, gzip.Header{}),
		"gzip, stored":      gzipped(gzip.NoCompression, gzip.Header{Name: "name", Comment: "comment", Extra: []byte("extra")}),
		"snappy":            {batch.Snappy, func(b []byte) []byte { return s2.EncodeSnappy(nil, b) }},
		"snappy, better":    {batch.Snappy, func(b []byte) []byte { return s2.EncodeSnappyBetter(nil, b) }},
		"snappy, xerial":    {batch.Snappy, func(b []byte) []byte { return xerial.Encode(nil, b) }},
		"lz4":               lz4ed(lz4.ChecksumOption(false)),
		"lz4, checksums":    lz4ed(lz4.BlockSizeOption(lz4.Block64Kb), lz4.BlockChecksumOption(true), lz4.ChecksumOption(true)),
		"zstd":              {batch.Zstd, func(b []byte) []byte { return z.EncodeAll(b, nil) }},
		"zstd, as a stream": {batch.Zstd, stream(func(out io.Writer) io.WriteCloser { z.Reset(out); return z })},
	}
}

func validateFramed(t *testing.T, codec batch.Compression, count int32, payload []byte) error {
	t.Helper()
	_, err := validation{records: withPayload(t, codec, count, payload)}.validate(nil)
	return err
}

func TestFramingAcceptsWhatCompressorsWrite(t *testing.T) {
	testtier.Change(t)
	for name, e := range encodings(t) {
		random := rand.New(rand.NewPCG(1, 1))
		for range 200 {
			records, count := randomRecords(random)
			sent := withPayload(t, e.codec, count, e.encode(records))
			if _, err := (validation{records: sent, rules: always}).validate(nil); err != nil {
				t.Fatalf("%s, %d bytes: %v", name, len(records), err)
			}
		}
	}
}

func TestFramingRefusesOtherBytes(t *testing.T) {
	all := encodings(t)
	xerialHeader := all["snappy, xerial"].encode([]byte("x"))[:16]
	random := rand.New(rand.NewPCG(2, 2))
	for range 50 {
		records, count := randomRecords(random)
		refuse := func(what string, codec batch.Compression, payload []byte) {
			if err := validateFramed(t, codec, count, payload); !errors.Is(err, batch.ErrInvalidRecord) {
				t.Fatalf("%s with the flag of %v, %d bytes: %v", what, codec, len(payload), err)
			}
		}
		refuse("plain records in a xerial stream", batch.Snappy, slices.Concat(xerialHeader, binary.BigEndian.AppendUint32(nil, uint32(len(records))), records))
		refuse("a xerial stream without blocks", batch.Snappy, xerialHeader)
		for name, e := range all {
			refuse("plain records", e.codec, records)
			refuse("text", e.codec, bytes.Repeat([]byte("these bytes are not compressed. "), 50)[random.IntN(32):])
			payload := e.encode(records)
			for codec := batch.Gzip; codec <= batch.Zstd; codec++ {
				if codec != e.codec {
					refuse(name, codec, payload)
				}
			}
			if e.codec == batch.Lz4 || e.codec == batch.Zstd || name == "snappy, xerial" {
				refuse(name+" without its last byte", e.codec, payload[:len(payload)-1])
			}
		}
	}
}

func TestFramingRefusesBadHeaders(t *testing.T) {
	const gzipHeader, trailer = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03", "\x00\x00\x00\x00\x00\x00\x00\x00"
	const record = "\x0c\x00\x00\x00\x01\x01\x00"
	const lz4Blocks = "\x07\x00\x00\x80" + record + "\x00\x00\x00\x00"
	for name, test := range map[string]struct {
		codec   batch.Compression
		payload string
		good    bool
	}{
		"gzip, a stored block":          {batch.Gzip, gzipHeader + "\x01\x07\x00\xf8\xff" + record + trailer, true},
		"gzip, a header before records": {batch.Gzip, gzipHeader + "\x10" + record + trailer, false},
		"gzip, a reserved block type":   {batch.Gzip, gzipHeader + "\x07" + record + trailer, false},
		"gzip, a name without an end":   {batch.Gzip, "\x1f\x8b\x08\x08 and a name that does not end", false},
		"snappy, a literal":             {batch.Snappy, "\x07\x18" + record, true},
		"snappy, a wrong length":        {batch.Snappy, "\x08\x18" + record, false},
		"snappy, a copy from before":    {batch.Snappy, "\x0b\x18" + record + "\x01\x08", false},
		"snappy, no record":             {batch.Snappy, "\x07\x18\x00" + record[1:], false},
		"lz4, independent blocks":       {batch.Lz4, "\x04\x22\x4d\x18\x60\x40\x82" + lz4Blocks, true},
		"lz4, linked blocks":            {batch.Lz4, "\x04\x22\x4d\x18\x40\x40\xc0" + lz4Blocks, false},
		"lz4, no block":                 {batch.Lz4, "\x04\x22\x4d\x18\x60\x40\x82\x00\x00\x00\x00", false},
		"zstd, a raw block":             {batch.Zstd, "\x28\xb5\x2f\xfd\x20\x07\x39\x00\x00" + record, true},
		"zstd, a dictionary":            {batch.Zstd, "\x28\xb5\x2f\xfd\x21\x05\x07\x39\x00\x00" + record, false},
		"zstd, only a skippable frame":  {batch.Zstd, "\x5a\x2a\x4d\x18\x07\x00\x00\x00" + record, false},
	} {
		if err := validateFramed(t, test.codec, 1, []byte(test.payload)); (err == nil) != test.good {
			t.Errorf("%s: %v", name, err)
		}
	}
}
