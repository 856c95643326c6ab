package enginetest_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The producer has written sequences 0 to 2 to the original, and begins again in the clone, with
// records that differ only in their time.
func TestRepairOfACloneRevivesNoProducer(t *testing.T) {
	for name, c := range map[string]struct {
		own         int32 // batches in the clone before the damage
		damage      func(b *bench, manifest string)
		knowsItsOwn bool
	}{
		"missing manifest":             {0, (*bench).remove, false},
		"missing manifest, own batch":  {1, (*bench).remove, false},
		"damaged manifest":             {0, func(b *bench, manifest string) { b.flip(manifest, 20) }, false},
		"damaged manifest, own batch":  {1, func(b *bench, manifest string) { b.flip(manifest, 20) }, true},
		"damaged segment":              {0, func(b *bench, _ string) { b.flip(b.logs()[0], 65) }, false},
		"damaged segment, own batches": {2, func(b *bench, _ string) { b.flip(b.logs()[0], 65) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: -1})
			timestamp := int64(1000)
			isAppended := func(p *storage.Partition, sequence int32) bool {
				t.Helper()
				end := p.Offsets().LogEnd
				builder := batch.NewBuilder()
				builder.ProducerID = 7
				builder.ProducerEpoch = 0
				builder.BaseSequence = sequence
				builder.Add(timestamp, nil, []byte("v"))
				built, err := builder.Build()
				must.Succeed(t, err)
				return appendDurable(t, p, built).BaseOffset == end
			}
			lead := func(batches int32) {
				p := b.take()
				for sequence := range batches {
					isAppended(p, sequence)
				}
				must.Succeed(t, p.Handover(t.Context()))
			}
			lead(3)
			clone := b.take()
			must.Succeed(t, clone.Detach(t.Context()))
			must.Succeed(t, clone.Handover(t.Context()))
			timestamp++
			lead(c.own)

			c.damage(b, b.newestManifest())
			p, err := b.engine.Take(t.Context(), b.dir(), storage.TakeOptions{Config: b.config, Repair: true})
			must.Succeed(t, err)
			if c.knowsItsOwn && isAppended(p, c.own-1) {
				t.Error("the retry of the last batch is stored again")
			}
			for sequence := c.own; sequence < 4; sequence++ {
				if !isAppended(p, sequence) {
					t.Errorf("sequence %d is acknowledged and dropped", sequence)
				}
			}
		})
	}
}
