package enginetest_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestFirstBatchesKeepTheirOrder(t *testing.T) {
	const (
		stored  = true
		refused = false
	)
	type step struct {
		after    time.Duration
		failover bool
		epoch    int16
		sequence int32
		stored   bool
	}
	for name, steps := range map[string][]step{
		"the first batch was refused elsewhere": {
			{sequence: 1, stored: refused},
			{sequence: 2, stored: refused},
			{sequence: 0, stored: stored},
			{sequence: 1, stored: stored},
			{sequence: 2, stored: stored},
		},
		"the producer continues": {
			{sequence: 5, stored: refused},
			{sequence: 6, stored: refused},
			{sequence: 5, stored: stored},
			{sequence: 6, stored: stored},
		},
		"it continues, and its first batch was refused elsewhere": {
			{sequence: 6, stored: refused},
			{sequence: 5, stored: refused},
			{sequence: 6, stored: refused},
			{sequence: 5, stored: stored},
			{sequence: 6, stored: stored},
		},
		"a slow retry":         {{sequence: 5, stored: refused}, {after: 4 * time.Minute, sequence: 5, stored: stored}},
		"a batch was given up": {{sequence: 5, stored: refused}, {after: time.Minute, sequence: 6, stored: refused}, {sequence: 6, stored: stored}},
		"a new epoch":          {{sequence: 1, stored: refused}, {epoch: 1, sequence: 1, stored: refused}, {epoch: 1, sequence: 0, stored: stored}},
		"a failover":           {{sequence: 5, stored: refused}, {failover: true, sequence: 5, stored: refused}, {sequence: 5, stored: stored}},
		"an expired producer": {
			{sequence: 0, stored: stored},
			{after: 25 * time.Hour, sequence: 2, stored: refused},
			{sequence: 1, stored: refused},
			{sequence: 1, stored: stored},
			{sequence: 2, stored: stored},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: time.Hour})
				p := b.take()
				for i, step := range steps {
					time.Sleep(step.after)
					if step.failover {
						p = b.take()
					}
					ticket, err := p.Append(sequenced(t, 7, step.epoch, step.sequence, 1), storage.AppendOptions{Pipelined: true})
					must.Succeed(t, ticket.WaitDurable(t.Context()))
					if (step.stored && (err != nil || ticket.Result().Duplicate)) || (!step.stored && !errors.Is(err, storage.ErrFirstSequence)) {
						t.Fatalf("step %d: %+v, %v", i, ticket.Result(), err)
					}
				}
			})
		})
	}
}

// A volume that is almost full admits a small batch after it has refused a large one, and does so
// again when the producer retries both.
func TestNoBatchOvertakesAFirstOneThatDidNotFit(t *testing.T) {
	for _, pipelined := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			b := newBench(t, vfs.NewMem(4<<20), storage.Options{})
			p := b.takeOn(b.openVolume())
			o := storage.AppendOptions{Pipelined: pipelined}
			for range 3 {
				large, err := buildSequenced(7, 0, 0, 1, string(make([]byte, 5<<20)))
				must.Succeed(t, err)
				if _, err := p.Append(large, o); !errors.Is(err, storage.ErrStorageFull) {
					t.Fatalf("the first batch gets %v", err)
				}
				time.Sleep(5 * time.Second) // the volume is measured again
				if _, err := p.Append(sequenced(t, 7, 0, 1, 1), o); !errors.Is(err, storage.ErrFirstSequence) {
					t.Fatalf("the second batch gets %v", err)
				}
			}
			appendDurable(t, p, sequenced(t, 7, 0, 0, 1))
			appendDurable(t, p, sequenced(t, 7, 0, 1, 1))
		})
	}
}
