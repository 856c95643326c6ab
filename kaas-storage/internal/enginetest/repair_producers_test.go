package enginetest_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestRetryOfALostBatchIsNoDuplicate(t *testing.T) {
	const batches = 3
	for lost, name := range [batches]string{"first", "middle", "last"} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: -1})
			p := b.take()
			send := func(sequence int) (int64, error) {
				ticket, err := p.Append(sequenced(t, 7, 0, int32(sequence), 1), storage.AppendOptions{})
				if err != nil {
					return -1, err
				}
				must.Succeed(t, ticket.WaitDurable(t.Context()))
				return ticket.Result().BaseOffset, nil
			}
			for sequence := range batches {
				_, err := send(sequence)
				must.Succeed(t, err)
			}
			must.Succeed(t, p.Handover(t.Context()))
			b.flip(b.logs()[0], int64(lost*len(sequenced(t, 7, 0, 0, 1))+65))
			p, err := b.engine.Take(t.Context(), b.dir(), storage.TakeOptions{Config: b.config, Repair: true})
			must.Succeed(t, err)
			next := p.Repaired().NextOffset
			must.Succeed(t, p.Handover(t.Context()))

			p = b.take()
			for sequence := range batches {
				offset, err := send(sequence)
				if sequence == lost && !errors.Is(err, storage.ErrOutOfOrderSequence) || sequence != lost && offset != int64(sequence) {
					t.Errorf("the retry of sequence %d gets offset %d, %v", sequence, offset, err)
				}
			}
			if offset, err := send(batches); offset != next {
				t.Errorf("the next sequence gets offset %d, %v; want %d", offset, err, next)
			}
		})
	}
}
