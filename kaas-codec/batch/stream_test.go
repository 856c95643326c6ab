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

func validateStream(t *testing.T, codec batch.Compression, count int32, payload []byte) error {
	t.Helper()
	_, err := validation{records: withPayload(t, codec, count, payload)}.validate(nil)
	return err
}

func TestValidateAcceptsWhatCompressorsWrite(t *testing.T) {
	testtier.Change(t)
	for name, e := range encodings(t) {
		random := rand.New(rand.NewPCG(1, 1))
		for range 200 {
			records, count := randomRecords(random)
			sent := withPayload(t, e.codec, count, e.encode(records))
			if _, err := (validation{records: sent}).validate(nil); err != nil {
				t.Fatalf("%s, %d bytes: %v", name, len(records), err)
			}
		}
	}
}

func TestValidateRefusesOtherBytes(t *testing.T) {
	all := encodings(t)
	xerialHeader := all["snappy, xerial"].encode([]byte("x"))[:16]
	random := rand.New(rand.NewPCG(2, 2))
	for range 50 {
		records, count := randomRecords(random)
		refuse := func(what string, codec batch.Compression, payload []byte) {
			if err := validateStream(t, codec, count, payload); !errors.Is(err, batch.ErrInvalidRecord) {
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
			refuse(name+" without its last byte", e.codec, payload[:len(payload)-1])
		}
	}
}

func TestValidateTakesOnlyPortableStreams(t *testing.T) {
	for _, c := range streamCases(t) {
		t.Run(c.name, c.run)
	}
}

// Validate finds the end of an lz4 block without walking its sequences. The blocks here have every
// short end, after literals and a match that take one to three bytes for their lengths.
func TestValidateKnowsTheEndOfEachLz4Block(t *testing.T) {
	for _, before := range []int{0, 1, 14, 15, 16, 270} {
		for _, match := range []int{4, 5, 18, 19, 20, 274} {
			for after := -1; after < 20; after++ {
				err := validateStream(t, batch.Lz4, 1, lz4Ending(400+before+match+max(after, 0), before, match, after))
				if (err == nil) != (after >= 5) {
					t.Errorf("%d literals, a match of %d and %d literals: %v", before, match, after, err)
				}
			}
		}
	}
	for unused := range 5 {
		for match := 4; match < 9; match++ {
			for after := 5; after < 10; after++ {
				err := validateStream(t, batch.Lz4, 1, lz4Ending(64<<10-unused, 3, match, after))
				if (err == nil) != (match+after+unused >= 12) {
					t.Errorf("a match of %d and %d literals, %d bytes before the largest size: %v", match, after, unused, err)
				}
			}
		}
	}
}

// Releases that did not check every batch have stored such streams.
func TestRecordsReadsStreamsThatValidateRefuses(t *testing.T) {
	readable := []string{
		"two members, gzip", "extensions of S2, snappy", "two frames, lz4", "linked blocks, lz4",
		"a match at the end, lz4", "a late match in a full block, lz4", "four literals in four streams, zstd",
		"a block larger than its single segment, zstd",
	}
	for _, c := range streamCases(t) {
		if !slices.Contains(readable, c.name) {
			continue
		}
		if _, err := firstError(c.records, 0); err != nil {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}
