package batch_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

func BenchmarkValidate(b *testing.B) {
	for _, codec := range []batch.Compression{batch.None, batch.Zstd} {
		b.Run(codec.String(), func(b *testing.B) {
			sent := build(b, codec, 100)
			rules := batch.DefaultRules()
			b.SetBytes(int64(len(sent)))
			b.ReportAllocs()
			for b.Loop() {
				if _, err := batch.Validate(sent, rules, nil); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// events returns an uncompressed batch of JSON events of about 200 bytes.
func events(b *testing.B, random *rand.Rand, count int64) batch.Batch {
	builder := batch.NewBuilder()
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	for i := range count {
		builder.Add(now+i/100, nil, fmt.Appendf(nil, `{"id":"%016x","time":%d,"user":"user-%06d","type":%q,`+
			`"path":"/products/%05d","amount":%d,"country":%q,"agent":"Mozilla/5.0 (%s)"}`,
			random.Uint64(), now+random.Int64N(1e6), random.IntN(1e6), pick("view", "click", "add_to_cart", "purchase"),
			random.IntN(1e5), random.IntN(1e4), pick("DE", "US", "FR", "BR"), pick("X11; Linux x86_64; rv:140.0", "iPhone; CPU iPhone OS 18_5")))
	}
	plain, err := builder.Build()
	if err != nil {
		b.Fatal(err)
	}
	return plain
}

func BenchmarkValidateCompacted(b *testing.B) {
	for _, codec := range codecs {
		b.Run(codec.String(), func(b *testing.B) {
			sent := build(b, codec, 100)
			rules := batch.DefaultRules()
			rules.Compacted = true
			b.SetBytes(int64(len(sent)))
			b.ReportAllocs()
			for b.Loop() {
				if _, err := batch.Validate(sent, rules, nil); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkNext(b *testing.B) {
	var all []byte
	for range 16 {
		all = append(all, build(b, batch.None, 10)...)
	}
	b.SetBytes(int64(len(all)))
	b.ReportAllocs()
	for b.Loop() {
		for rest := all; len(rest) > 0; {
			var err error
			if _, rest, err = batch.Next(rest); err != nil {
				b.Fatal(err)
			}
		}
	}
}

func BenchmarkStampAppendTime(b *testing.B) {
	stamped := build(b, batch.None, 100)
	b.SetBytes(int64(len(stamped)))
	b.ReportAllocs()
	for b.Loop() {
		stamped.StampAppendTime(1)
	}
}

func BenchmarkBuild(b *testing.B) {
	for _, codec := range codecs {
		b.Run(codec.String(), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				build(b, codec, 100)
			}
		})
	}
}

func BenchmarkRecords(b *testing.B) {
	for _, codec := range codecs {
		b.Run(codec.String(), func(b *testing.B) {
			built := build(b, codec, 100)
			b.ReportAllocs()
			for b.Loop() {
				for _, err := range built.Records(nil, batch.SiteTool, 0) {
					if err != nil {
						b.Fatal(err)
					}
				}
			}
		})
	}
}
