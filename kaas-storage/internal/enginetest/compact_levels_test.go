package enginetest_test

import (
	"fmt"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

func TestCompactionCompressesAtTheTopicsLevel(t *testing.T) {
	var value []byte
	for i := range 5000 {
		value = fmt.Appendf(value, "item %d of user %d, ", i*i%97, i*7%301)
	}
	rebuiltSize := func(level int) int64 {
		b := newCompacted(t)
		b.config.SegmentBytes, b.config.CompressionLevels.Gzip = 1<<20, level
		p := b.take()
		builder := batch.NewBuilder()
		builder.Compression = batch.Gzip
		builder.Add(1000, []byte("k"), []byte("replaced"))
		builder.Add(1000, []byte("k"), value)
		records, err := builder.Build()
		must.Succeed(t, err)
		appendDurable(t, p, records)
		// The next batch does not fit, so the first segment is closed.
		builder.Reset()
		builder.Add(1000, []byte("filler"), make([]byte, 1<<20-1000))
		records, err = builder.Build()
		must.Succeed(t, err)
		appendDurable(t, p, records)
		must.Succeed(t, p.Compact(t.Context()))
		section, err := p.Read(0, storage.ReadOptions{MaxBytes: 1 << 19})
		must.Succeed(t, err)
		defer section.Release()
		return section.Size()
	}
	if fast, small := rebuiltSize(1), rebuiltSize(9); small >= fast {
		t.Errorf("%d bytes at level 1, %d at level 9", fast, small)
	}
}
