package enginetest_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestProducersOfALargerEngineKeepTheirPartitionWaiting(t *testing.T) {
	const stored = 500
	for name, end := range map[string]func(*testing.T, *storage.Partition){
		"in the tail":     func(_ *testing.T, p *storage.Partition) { p.Abandon() },
		"in the manifest": func(t *testing.T, p *storage.Partition) { must.Succeed(t, p.Handover(t.Context())) },
	} {
		t.Run(name, func(t *testing.T) {
			disk := vfs.NewMem(16 << 20)
			large := newBench(t, disk, storage.Options{})
			p := large.take()
			for id := range int64(stored) {
				builder := batch.NewBuilder()
				builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = id, 0, 0
				builder.Add(1000, nil, nil)
				records, err := builder.Build()
				must.Succeed(t, err)
				appendDurable(t, p, records)
			}
			end(t, p)

			small, err := storage.NewEngine(storage.Options{MaxProducers: stored / 10})
			must.Succeed(t, err)
			defer small.Close()
			if _, err := small.Take(t.Context(), large.dir(), storage.TakeOptions{}); !errors.Is(err, storage.ErrProducersDoNotFit) {
				t.Errorf("takeover by a small engine: %v", err)
			}
			if got := len(large.take().Producers()); got != stored {
				t.Errorf("the large engine finds %d producers", got)
			}
		})
	}
}
