package enginetest_test

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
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

// The abort marker of one transaction is lost with the first batch of the next. The repair restores
// the marker from the transaction index, which must not hide the rest of the gap.
func TestRepairNamesACommitThatLostABatchAfterARestoredAbort(t *testing.T) {
	const producer = 7
	b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: -1})
	b.config.SegmentAge = math.MaxInt64 // The markers are much newer than the records.
	p := b.take()
	store := func(ticket storage.Ticket) { must.Succeed(t, ticket.WaitDurable(t.Context())) }
	store(sendTransactional(t, p, producer, 0))
	store(sendMarker(t, p, producer, false, 1))
	store(sendTransactional(t, p, producer, 1))
	store(sendTransactional(t, p, producer, 2))
	store(sendMarker(t, p, producer, true, 2))
	must.Succeed(t, p.Handover(t.Context()))
	file, position := b.logs()[0], int64(0)
	for rest, i := b.content(file), 0; i < 3; i++ {
		next, more, err := batch.Next(rest)
		must.Succeed(t, err)
		if i > 0 {
			b.flip(file, position+batch.HeaderSize)
		}
		rest, position = more, position+int64(len(next))
	}

	p, err := b.engine.Take(t.Context(), b.dir(), storage.TakeOptions{Config: b.config, Repair: true})
	must.Succeed(t, err)
	defer p.Abandon()
	if report := p.Repaired(); !slices.Equal(report.Committed, []int64{producer}) {
		t.Errorf("offsets %v are lost, and the incomplete commits are those of %v", report.Lost, report.Committed)
	}
}

func (b *bench) newestManifest() (newest string) {
	for _, name := range b.names() {
		if strings.HasPrefix(name, "manifest.") {
			newest = max(newest, name)
		}
	}
	return newest
}

func TestRetryAfterARepairOfTheManifest(t *testing.T) {
	for name, damage := range map[string]func(b *bench, manifest string){
		"missing": (*bench).remove,
		"damaged": func(b *bench, manifest string) { b.flip(manifest, 20) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: -1})
			first := firstAttempt()
			second := first.with(func(a *attempt) { a.sequence = 2 })
			p := b.take()
			appendDurable(t, p, first.build(t))
			appendDurable(t, p, second.build(t))
			must.Succeed(t, p.Handover(t.Context()))
			must.Succeed(t, b.take().Handover(t.Context()))
			damage(b, b.newestManifest())
			p, err := b.engine.Take(t.Context(), b.dir(), storage.TakeOptions{Config: b.config, Repair: true})
			must.Succeed(t, err)
			must.Succeed(t, p.Handover(t.Context()))

			p = b.take()
			for _, retry := range []attempt{first, second, second.with(secondAttempts()["other intervals"].change)} {
				if result := appendDurable(t, p, retry.build(t)); !result.Duplicate || result.BaseOffset != int64(retry.sequence) {
					t.Errorf("the retry of sequence %d is %+v", retry.sequence, result)
				}
			}
			next := first.with(func(a *attempt) { a.sequence = 4 })
			ticket, err := p.Append(next.build(t), storage.AppendOptions{Pipelined: true})
			if err != nil || ticket.Result().Duplicate {
				t.Errorf("the next batch is %+v, %v", ticket.Result(), err)
			}
			if _, err := sendAndWait(t, p, sequenced(t, 7, 0, 9, 1)); !errors.Is(err, storage.ErrOutOfOrderSequence) {
				t.Errorf("a batch after a gap gets %v", err)
			}
		})
	}
}

// Compaction has removed the records of the producer's last batch, so the repair sees an older one.
func TestProducerContinuesAfterARepairOfACompactedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, vfs.NewMem(16<<20), storage.Options{RetentionInterval: -1, CompactionMemory: 1 << 10})
		b.config.Compact = true
		b.config.SegmentBytes = 14
		p := b.take()
		send := func(producer int64, sequence int32, key string) error {
			builder := batch.NewBuilder()
			builder.ProducerID = producer
			builder.ProducerEpoch = 0
			builder.BaseSequence = sequence
			builder.Add(time.Now().UnixMilli(), []byte(key), []byte("v"))
			built, err := builder.Build()
			must.Succeed(t, err)
			_, err = sendAndWait(t, p, built)
			return err
		}
		must.Succeed(t, errors.Join(send(7, 0, "a"), send(7, 1, "b"), send(8, 0, "b"), send(8, 1, "c")))
		must.Succeed(t, p.Compact(t.Context()))
		synctest.Wait() // until the replaced files are removed
		must.Succeed(t, p.Handover(t.Context()))
		b.flip(b.newestManifest(), 20)
		p, err := b.engine.Take(t.Context(), b.dir(), storage.TakeOptions{Config: b.config, Repair: true})
		must.Succeed(t, err)
		must.Succeed(t, send(7, 2, "d"))
	})
}
