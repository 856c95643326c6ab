package enginetest_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func buildSequenced(id int64, epoch int16, sequence int32, n int, value string) (batch.Batch, error) {
	builder := batch.NewBuilder()
	builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = id, epoch, sequence
	for range n {
		builder.Add(1000, nil, []byte(value))
	}
	return builder.Build()
}

// A retry is answered after its original: until then the original may still be lost.
func TestDuplicateWaitsForItsOriginal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(16 << 20)
		b := newBench(t, f, storage.Options{})
		p := b.take()
		release := make(chan struct{})
		f.set(func(op vfs.Op) error {
			if op.Kind == vfs.OpSync && !op.After {
				<-release
			}
			return nil
		})
		original, err := p.Append(sequenced(t, 1, 0, 0, 2), storage.AppendOptions{})
		must.Succeed(t, err)
		retry, err := p.Append(sequenced(t, 1, 0, 0, 2), storage.AppendOptions{})
		must.Succeed(t, err)
		if !retry.Result().Duplicate || retry.Result().BaseOffset != original.Result().BaseOffset {
			t.Fatalf("retry: %+v", retry.Result())
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if err := retry.WaitDurable(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("the retry was answered first: %v", err)
		}
		close(release)
		must.Succeed(t, retry.WaitDurable(context.Background()))
		must.Succeed(t, original.WaitDurable(context.Background()))
		if end := p.Offsets().LogEnd; end != 2 {
			t.Fatalf("log end %d", end)
		}
	})
}

// A client can make up any number of producer ids. Those heard of longest ago are
// forgotten, where there are most of them; those of transactions last. None is forgotten while it
// may still retry, and new ones wait until then.
func TestProducersAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(16 << 20)
		b := newBench(t, f, storage.Options{RetentionInterval: -1, MaxProducers: 100})
		p := b.take()
		must.Succeed(t, f.MkdirAll("q"))
		dir, err := f.OpenDir("q")
		must.Succeed(t, err)
		must.Succeed(t, storage.InitPartition(dir, 0))
		quiet, err := b.engine.Take(t.Context(), dir, storage.TakeOptions{Label: "q", Config: b.config})
		must.Succeed(t, err)
		for id := range int64(20) {
			appendDurable(t, quiet, sequenced(t, id, 0, 0, 1))
		}
		must.Succeed(t, sendTransactional(t, p, 1000, 0).WaitDurable(t.Context()))
		must.Succeed(t, sendTransactional(t, p, 1001, 0).WaitDurable(t.Context()))
		must.Succeed(t, sendMarker(t, p, 1001, true, 1).WaitDurable(t.Context()))
		for id := range int64(500) {
			appendDurable(t, p, sequenced(t, id, 0, 0, 1))
			time.Sleep(time.Millisecond)
		}
		time.Sleep(4 * time.Minute)
		if retry := appendDurable(t, p, sequenced(t, 0, 0, 0, 1)); !retry.Duplicate {
			t.Errorf("a retry of the oldest is stored again")
		}
		if _, err := p.Append(sequenced(t, 600, 0, 0, 1), storage.AppendOptions{}); !errors.Is(err, storage.ErrTooManyProducers) || p.ProducerLimitError() == nil {
			t.Errorf("a new producer gets %v, and the partition reports %v", err, p.ProducerLimitError())
		}
		appendDurable(t, p, records(t, "without a producer id", 1, 1000))
		must.Succeed(t, quiet.ProducerLimitError())
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if kept := len(quiet.Producers()); kept != 20 {
			t.Errorf("a partition below its share remembers %d of 20", kept)
		}
		kept := p.Producers()
		if len(kept) != 80 || kept[0].ID != 422 || kept[77].ID != 499 || kept[78].ID != 1000 || kept[79].ID != 1001 {
			t.Errorf("%d are left, from %d on", len(kept), kept[0].ID)
		}
		must.Succeed(t, p.ProducerLimitError())
		appendDurable(t, p, sequenced(t, 600, 0, 0, 1))
		appendDurable(t, p, sequenced(t, 499, 0, 1, 1))
		appendDurable(t, p, sequenced(t, 7, 0, 1, 1)) // forgotten, goes on
		if again, err := p.Append(sequenced(t, 499, 0, 1, 1), storage.AppendOptions{}); err != nil || !again.Result().Duplicate {
			t.Errorf("a retry of one that is remembered: %+v, %v", again.Result(), err)
		}
	})
}
