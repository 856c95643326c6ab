package enginetest_test

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// If compaction skipped the first batch, it would later drop the tombstone and revive the key.
func TestBatchWithoutMemoryFailsSearchesAndCompaction(t *testing.T) {
	errShort, short := errors.New("short of memory"), true
	b := newBench(t, vfs.NewMem(16<<20), storage.Options{
		RetentionInterval: -1, CompactionInterval: -1,
		Decompress: func(_ context.Context, _ batch.Batch, decode func(batch.Limit) bool) error {
			if !decode(1) {
				t.Error("one byte was enough")
			}
			if short {
				return errShort
			}
			decode(batch.DefaultLimit)
			return nil
		},
	})
	b.config.Compact, b.config.Delete, b.config.SegmentBytes = true, false, 200
	p := b.take()
	builder := batch.NewBuilder()
	builder.Compression = batch.Gzip
	builder.Add(900, []byte("a"), []byte("old"))
	builder.Add(950, []byte("b"), []byte("kept"))
	compressed, err := builder.Build()
	must.Succeed(t, err)
	for _, records := range []batch.Batch{compressed, keyed(t, "a="), keyed(t, "c=1"), keyed(t, "d=1"), keyed(t, "e=1")} {
		appendDurable(t, p, records)
	}
	before := readKeyed(t, p, 0)

	if _, err := p.OffsetForTimestamp(t.Context(), 950, math.MaxInt64); !errors.Is(err, errShort) {
		t.Errorf("search: %v", err)
	}
	if err := p.Compact(t.Context()); !errors.Is(err, errShort) || p.Err() != nil || !slices.Equal(readKeyed(t, p, 0), before) {
		t.Errorf("compaction: %v; the leadership: %v; the log: %v", err, p.Err(), readKeyed(t, p, 0))
	}

	short = false
	if found, err := p.OffsetForTimestamp(t.Context(), 950, math.MaxInt64); err != nil || found.Offset != 1 {
		t.Errorf("search with memory: %+v, %v", found, err)
	}
	must.Succeed(t, p.Compact(t.Context()))
	if after := readKeyed(t, p, 0); !slices.Equal(after, before[1:]) {
		t.Errorf("compaction with memory has left %v", after)
	}
}

// A broker accepts an uncompressed batch that exceeds its memory for decompression.
func TestLargeBatchIsSearchedWithinAReservation(t *testing.T) {
	const valueBytes = 2 << 20
	var wanted []int
	b := newBench(t, vfs.NewMem(64<<20), storage.Options{
		RetentionInterval: -1,
		Decompress: func(_ context.Context, header batch.Batch, decode func(batch.Limit) bool) error {
			wanted = append(wanted, header.ExpectedSize())
			if decode(valueBytes) {
				return errors.New("short of memory")
			}
			return nil
		},
	})
	p := b.take()
	builder := batch.NewBuilder()
	builder.Add(900, nil, make([]byte, valueBytes))
	builder.Add(950, nil, make([]byte, valueBytes))
	large, err := builder.Build()
	must.Succeed(t, err)
	appendDurable(t, p, large)

	if found, err := p.OffsetForTimestamp(t.Context(), 950, math.MaxInt64); err != nil || found.Offset != 1 {
		t.Errorf("search: %+v, %v", found, err)
	}
	if len(wanted) != 1 || wanted[0] != large.ExpectedSize() {
		t.Errorf("the search has reserved %v bytes, want %d", wanted, large.ExpectedSize())
	}
}
