package enginetest_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// crowdedLog has just been taken over with 10,000 producers, which expire after an hour.
func crowdedLog(t *testing.T, filesystem vfs.FS) (*bench, *storage.Partition) {
	b := newBench(t, filesystem, storage.Options{CheckpointAfter: 2 * time.Minute, CheckpointEarly: true, MaxOpenPartitions: 1})
	b.config.ProducerExpiry, b.config.RetentionAge = time.Hour, -1
	p := b.take()
	for id := range int64(10_000) {
		appendDurable(t, p, sequenced(t, id, 0, 0, 1))
	}
	must.Succeed(t, p.Handover(t.Context()))
	return b, b.take()
}

func TestSmallRecordsDoNotRewriteALargeManifest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(1 << 30)
		b, p := crowdedLog(t, f)
		var written atomic.Int64
		f.set(func(op vfs.Op) error {
			if op.After && (op.Kind == vfs.OpWriteAt || op.Kind == vfs.OpWriteVec) {
				written.Add(op.Size)
			}
			return nil
		})
		for range 50 {
			appendDurable(t, p, records(t, "r", 1, 1))
			advance(8 * time.Second)
		}
		if written.Load() > 100_000 {
			t.Errorf("50 records wrote %d bytes", written.Load())
		}
		advance(2 * time.Minute)
		if point := b.storedManifest().RecoveryPoint; point != p.Offsets().LogEnd {
			t.Errorf("the recovery point is %d after CheckpointAfter", point)
		}

		appendDurable(t, p, records(t, "r", 1, 1))
		b.remove(b.logs()[1])
		if advance(70 * time.Second); p.Err() == nil {
			t.Error("without checkpoints, the removal of the active segment goes unnoticed")
		}
	})
}

func TestIdlePartitionForgetsExpiredProducers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, p := crowdedLog(t, vfs.NewMem(1<<30))
		must.Succeed(t, sendTransactional(t, p, 1<<20, 0).WaitDurable(t.Context()))
		for _, want := range []int{10_001, 1} {
			advance(35 * time.Minute)
			if known, stored := len(p.Producers()), len(b.storedManifest().Producers); known != want || stored != want {
				t.Errorf("%d producers in memory and %d in the manifest, want %d", known, stored, want)
			}
		}
	})
}
