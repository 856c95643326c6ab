package batch_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-codec/internal/testtier"
)

// prose is a value that stronger levels compress better.
func prose() []byte {
	random := rand.New(rand.NewPCG(1, 2))
	var text []byte
	for len(text) < 100<<10 {
		text = fmt.Appendf(text, `{"user":"user-%d","item":%d,"state":"%s"}`, random.IntN(300), random.IntN(50), []string{"new", "paid", "sent"}[random.IntN(3)])
	}
	return text
}

func TestLevelsTakeEffect(t *testing.T) {
	value := prose()
	build := func(codec batch.Compression) batch.Batch {
		builder := batch.NewBuilder()
		builder.Compression = codec
		builder.Add(1, nil, value)
		b, err := builder.Build()
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	validate := func(records []byte, version int16, codec batch.Compression, levels batch.Levels) ([]byte, error) {
		rules := batch.DefaultRules()
		rules.Version, rules.Compression, rules.Levels = version, codec, levels
		return batch.Validate(records, rules, nil)
	}
	sites := map[string]func(batch.Compression, batch.Levels) ([]byte, error){
		"recompression": func(codec batch.Compression, levels batch.Levels) ([]byte, error) {
			return validate(build(batch.None), 9, codec, levels)
		},
		"up-conversion": func(codec batch.Compression, levels batch.Levels) ([]byte, error) {
			set, _ := batch.DownConvert(build(batch.None), 1, nil)
			return validate(set, 2, codec, levels)
		},
		"compaction": func(codec batch.Compression, levels batch.Levels) ([]byte, error) {
			remainder := batch.Remainder{Records: build(batch.None)[batch.HeaderSize:], Count: 1, Levels: levels}
			return build(codec).WithRemainder(nil, remainder, nil, batch.SiteCompaction)
		},
		"down-conversion": func(codec batch.Compression, levels batch.Levels) ([]byte, error) {
			return levels.DownConvertFrom(build(codec), 1, 0, nil, batch.DefaultLimit)
		},
	}
	weak, strong := batch.Levels{Gzip: 1, Lz4: 9, Zstd: -5}, batch.Levels{Gzip: 9, Lz4: 17, Zstd: 22}
	for name, site := range sites {
		for _, codec := range []batch.Compression{batch.Gzip, batch.Lz4, batch.Zstd} {
			if name == "down-conversion" && codec == batch.Zstd {
				continue
			}
			large, weakErr := site(codec, weak)
			small, strongErr := site(codec, strong)
			if weakErr != nil || strongErr != nil || len(small) >= len(large) {
				t.Errorf("%s, %v: %d bytes (%v) when weak, %d (%v) when strong", name, codec, len(large), weakErr, len(small), strongErr)
			}
		}
	}
}

func TestEveryLevelIsReadable(t *testing.T) {
	testtier.Change(t)
	builder := batch.NewBuilder()
	builder.Add(1, nil, prose()[:70<<10]) // two lz4 blocks
	plain, err := builder.Build()
	if err != nil {
		t.Fatal(err)
	}
	for level := -2; level <= 23; level++ {
		for _, codec := range []batch.Compression{batch.Gzip, batch.Lz4, batch.Zstd} {
			rules := batch.DefaultRules()
			rules.Compression, rules.Levels = codec, batch.Levels{Gzip: level, Lz4: level, Zstd: level}
			compressed, err := batch.Validate(bytes.Clone(plain), rules, nil)
			if err != nil {
				t.Fatalf("%v at %d: %v", codec, level, err)
			}
			rules.Compression = batch.None
			if back, err := batch.Validate(compressed, rules, nil); err != nil || !bytes.Equal(back, plain) {
				t.Errorf("%v at %d reads back differently: %v", codec, level, err)
			}
		}
	}
}
