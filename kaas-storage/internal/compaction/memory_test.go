package compaction_test

import (
	"runtime"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/compaction"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools of the codecs
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestDecompressedRecordsDoNotOutliveTheirReservation(t *testing.T) {
	const valueBytes = 8 << 20
	builder := batch.NewBuilder()
	builder.Compression = batch.Lz4
	for range 2 {
		builder.Add(1, []byte("key"), make([]byte, valueBytes))
	}
	b, err := builder.Build()
	must.Succeed(t, err)

	var before int64
	expectReleased := func(when string) {
		if held := liveHeap() - before; held > valueBytes/2 {
			t.Errorf("%d bytes are held %s", held, when)
		}
	}
	plan := compaction.NewPlan(compaction.Scope{End: 2, MapBytes: 1 << 10, Decompress: func(_ batch.Batch, decode func(batch.Limit) bool) error {
		decode(batch.DefaultLimit)
		expectReleased("at the end of the reservation")
		return nil
	}})
	before = liveHeap()
	_, err = plan.Survey(b)
	must.Succeed(t, err)
	result, err := plan.Filter(b, nil)
	must.Succeed(t, err)
	expectReleased("after the batch")
	if result.Fate != compaction.Rebuilt || plan.Stats().RecordsKept != 1 {
		t.Errorf("the fate is %v, with %+v", result.Fate, plan.Stats())
	}
}
