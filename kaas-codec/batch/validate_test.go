package batch_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-codec/internal/testtier"
)

// now is the clock of all rules in these tests, in milliseconds.
const now = 1700000000000

type validation struct {
	name    string
	records []byte
	rules   func(*batch.Rules)
	want    error // reason, nil when the records are taken
	bad     int   // records listed
}

func (c validation) validate(counters *batch.DecodeCounters) (batch.Batch, error) {
	rules := batch.DefaultRules()
	rules.Now = now
	rules.Version = 9
	if c.rules != nil {
		c.rules(&rules)
	}
	return batch.Validate(bytes.Clone(c.records), rules, counters)
}

func (c validation) run(t *testing.T) {
	t.Helper()
	b, err := c.validate(nil)
	if c.want == nil {
		if err != nil {
			t.Fatalf("rejected: %v", err)
		}
		onlyBatch(t, b)
		return
	}
	var rejected *batch.RejectedError
	if !errors.As(err, &rejected) || !errors.Is(err, c.want) || b != nil {
		t.Fatalf("got %x, %v, want %v", b, err, c.want)
	}
	if rejected.Error() != c.want.Error()+": "+rejected.Message {
		t.Errorf("error text %q", rejected.Error())
	}
	if rejected.Message == "" || len(rejected.Records) != c.bad {
		t.Errorf("message %q, %d records listed, want %d", rejected.Message, len(rejected.Records), c.bad)
	}
}

func version(v int16) func(*batch.Rules) { return func(r *batch.Rules) { r.Version = v } }

func maxBytes(n int) func(*batch.Rules) { return func(r *batch.Rules) { r.MaxBytes = n } }

func segmentBytes(n int) func(*batch.Rules) {
	return func(r *batch.Rules) { r.SegmentBytes = n }
}

func compacted(r *batch.Rules) { r.Compacted = true }

func appendTime(r *batch.Rules) { r.AppendTime = true }

func bounded(r *batch.Rules) { r.MaxBefore, r.MaxAfter = 1000, 1000 }

func recompressed(codec batch.Compression) func(*batch.Rules) {
	return func(r *batch.Rules) { r.Compression = codec }
}

func timed(t testing.TB, timestamps ...int64) batch.Batch {
	t.Helper()
	builder := batch.NewBuilder()
	for _, timestamp := range timestamps {
		builder.Add(timestamp, []byte("k"), []byte("v"))
	}
	b, err := builder.Build()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func keyed(t testing.TB, codec batch.Compression, keys ...[]byte) batch.Batch {
	t.Helper()
	builder := batch.NewBuilder()
	builder.Compression = codec
	for _, key := range keys {
		builder.Add(now, key, []byte("v"))
	}
	b, err := builder.Build()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestValidateHeader(t *testing.T) {
	for _, c := range headerCases(t) {
		t.Run(c.name, c.run)
	}
}

func TestValidateStructureOfRecords(t *testing.T) {
	for _, c := range structureCases(t) {
		t.Run(c.name, c.run)
	}
}

// Lengths are written in one to four bytes here, and follow each other in runs and alone.
func TestValidateWalksAlongLengths(t *testing.T) {
	builder := batch.NewBuilder()
	for i, size := range []int{0, 0, 50, 51, 52, 56, 57, 58, 58, 0, 8180, 8181, 8182, 8183, 8184, 8185, 1 << 20, 1 << 20, 1<<20 + 1, 0, 1} {
		builder.Add(now+int64(i), nil, bytes.Repeat([]byte("v"), size))
	}
	b, err := builder.Build()
	if err != nil {
		t.Fatal(err)
	}
	count, large := b.Count(), maxBytes(8<<20)
	for _, c := range []validation{
		{"whole", b, large, nil, 0},
		{"one more", edited(b, set32(57, count+1), set32(23, count)), large, batch.ErrInvalidRecord, 0},
		{"one less", edited(b, set32(57, count-1), set32(23, count-2)), large, batch.ErrInvalidRecord, 0},
		{"a byte less", withPayload(t, batch.None, count, b[batch.HeaderSize:len(b)-1]), large, batch.ErrInvalidRecord, 0},
	} {
		t.Run(c.name, c.run)
	}
}

func TestValidateKeysOfCompactedTopics(t *testing.T) {
	cases := keyCases(t)
	for _, c := range cases {
		t.Run(c.name, c.run)
	}
	var rejected *batch.RejectedError
	_, err := cases[1].validate(nil)
	if errors.As(err, &rejected); rejected.Records[0].Index != 1 || rejected.Records[1].Index != 3 || rejected.Records[0].Message == "" {
		t.Errorf("listed %+v", rejected.Records)
	}
}

func TestValidateTimestampBounds(t *testing.T) {
	for _, c := range boundCases(t) {
		t.Run(c.name, c.run)
	}
}

func TestValidateLegacySets(t *testing.T) {
	for _, c := range legacyCases(t) {
		t.Run(c.name, c.run)
	}
}

func TestValidateClearsForeignAttributes(t *testing.T) {
	b := build(t, batch.Gzip, 3)
	cases := []struct {
		name       string
		attributes int16
	}{
		{"append time on a topic with create time", 0x08},
		{"delete horizon", 0x40},
		{"undefined", -128},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			got, err := batch.Validate(edited(b, set16(21, c.attributes|1)), batch.DefaultRules(), nil)
			if err != nil || !bytes.Equal(got, b) {
				t.Errorf("got %x, %v", got, err)
			}
		})
	}
}

func TestValidateCorrectsMaxTimestamp(t *testing.T) {
	for _, c := range []struct {
		name    string
		claimed int64
		rules   func(*batch.Rules)
		want    int64
	}{
		{"unset", -1, nil, now + 90},
		{"below the base", now + 4, nil, now + 90},
		{"too low", now + 6, nil, now + 90},
		{"too high", now + 1000, nil, now + 90},
		{"on a compacted topic", now + 6, compacted, now + 90},
		{"with bounds", now + 1000, bounded, now + 90},
		{"append time will replace it", -1, appendTime, -1},
	} {
		for _, codec := range codecs {
			t.Run(fmt.Sprintf("%s, %v", c.name, codec), func(t *testing.T) {
				sent := edited(compressed(t, codec, timed(t, now+5, now+90, now+7)), set64(35, c.claimed))
				got, err := validation{records: sent, rules: c.rules}.validate(nil)
				if err != nil {
					t.Fatal(err)
				}
				onlyBatch(t, got)
				if got.MaxTimestamp() != c.want {
					t.Errorf("max timestamp %d, want %d", got.MaxTimestamp(), c.want)
				}
				if !bytes.Equal(got[batch.HeaderSize:], sent[batch.HeaderSize:]) {
					t.Error("the records were encoded again")
				}
			})
		}
	}
}

func TestValidateRecompresses(t *testing.T) {
	for _, source := range codecs {
		for _, target := range codecs {
			t.Run(fmt.Sprintf("%v to %v", source, target), func(t *testing.T) {
				sent := golden(t, "v2-"+source.String())
				var counters batch.DecodeCounters
				got, err := validation{records: sent, rules: recompressed(target)}.validate(&counters)
				if err != nil {
					t.Fatal(err)
				}
				if onlyBatch(t, got); got.Compression() != target || got.ProducerID() != batch.NoProducerID {
					t.Errorf("codec %v", got.Compression())
				}
				sameRecords(t, plainRecords(t, got), goldenRecords(2, nil))
				want := batch.Counts{Decoded: 1, Reencoded: 1}
				if source == target {
					want = batch.Counts{}
				}
				if counts := counters.Snapshot()[batch.SiteRecompress]; counts != want {
					t.Errorf("counted %+v", counts)
				}
			})
		}
	}
}

func TestValidateRecompressionAboveMaxBytes(t *testing.T) {
	sent := golden(t, "v2-gzip")
	validation{records: sent, rules: func(r *batch.Rules) { r.Compression, r.MaxBytes = batch.None, 2000 }, want: batch.ErrTooLarge}.run(t)
	validation{records: sent, rules: func(r *batch.Rules) { r.Compression, r.MaxDecompressed = batch.None, 2000 }, want: batch.ErrTooLarge}.run(t)
}

func TestValidateDecodedRecords(t *testing.T) {
	for _, codec := range codecs {
		b := build(t, codec, 3)
		cases := []validation{
			{"fewer records than counted", edited(b, set32(57, 4), set32(23, 3)), compacted, batch.ErrInvalidRecord, 0},
			{"more records than counted", edited(b, set32(57, 2), set32(23, 1)), compacted, batch.ErrInvalidRecord, 0},
			{"not the codec's bytes", edited(b, func(b []byte) { copy(b[61:], strings.Repeat("x", len(b)-61)) }), compacted, batch.ErrInvalidRecord, 0},
		}
		for _, c := range cases {
			t.Run(fmt.Sprintf("%s, %v", c.name, codec), c.run)
		}
	}
}

func TestValidateRenumbersDecodedRecords(t *testing.T) {
	for _, codec := range codecs {
		t.Run(codec.String(), func(t *testing.T) {
			builder := batch.NewBuilder()
			builder.Compression = codec
			builder.AddAt(3, now, []byte("a"), []byte("1"), batch.Header{Key: "h", Value: []byte("x")})
			builder.AddAt(1<<20, now+1, []byte("b"), nil)
			sent, err := builder.Build()
			if err != nil {
				t.Fatal(err)
			}
			got, err := validation{records: edited(sent, set32(23, 1)), rules: compacted}.validate(nil)
			if err != nil {
				t.Fatal(err)
			}
			if onlyBatch(t, got); got.Compression() != codec {
				t.Errorf("codec %v", got.Compression())
			}
			sameRecords(t, plainRecords(t, got), []plainRecord{
				{offset: 0, timestamp: now, key: []byte("a"), value: []byte("1"), headers: []batch.Header{{Key: "h", Value: []byte("x")}}},
				{offset: 1, timestamp: now + 1, key: []byte("b")},
			})
		})
	}
}

func TestValidateAllocatesNothing(t *testing.T) {
	if testtier.Race() {
		t.Skip("the race detector makes pools drop their buffers")
	}
	for _, codec := range codecs {
		t.Run(codec.String(), func(t *testing.T) {
			b := build(t, codec, 100)
			rules := batch.DefaultRules()
			var counters batch.DecodeCounters
			allocations := testing.AllocsPerRun(100, func() {
				if _, err := batch.Validate(b, rules, &counters); err != nil {
					t.Fatal(err)
				}
			})
			if allocations != 0 {
				t.Errorf("%v allocations", allocations)
			}
		})
	}
}
