package enginetest_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// view is everything that clients can learn of a log up to a leader epoch, as text.
func view(t *testing.T, p *storage.Partition, newest storage.Epoch) []string {
	t.Helper()
	bounds := p.Offsets()
	view := []string{fmt.Sprintf("%+v, %d bytes", bounds, p.Size())}
	for _, producer := range p.Producers() {
		view = append(view, fmt.Sprintf("%+v", producer))
	}
	for offset := bounds.LogStart; offset < bounds.HighWatermark; offset++ {
		for _, committed := range []bool{false, true} {
			section, err := p.Read(offset, storage.ReadOptions{MaxBytes: 300, Committed: committed})
			must.Succeed(t, err)
			if section == nil {
				view = append(view, fmt.Sprintf("%d: nothing", offset))
				continue
			}
			data := make([]byte, section.Size())
			_, err = section.ReadAt(data, 0)
			must.Succeed(t, err)
			section.Release()
			aborted, err := p.AbortedIn(offset, offset+5)
			must.Succeed(t, err)
			view = append(view, fmt.Sprintf("%d: epoch %d, aborted %+v, %x", offset, p.EpochForOffset(offset), aborted, data))
		}
	}
	for epoch := range newest + 1 {
		of, end := p.OffsetForLeaderEpoch(epoch)
		view = append(view, fmt.Sprintf("epoch %d: %d ends at %d", epoch, of, end))
	}
	for ms := int64(990); ms < 1120; ms++ {
		found, err := p.OffsetForTimestamp(context.Background(), ms, bounds.HighWatermark)
		must.Succeed(t, err)
		view = append(view, fmt.Sprintf("at %d ms: %+v", ms, found))
	}
	latest, err := p.MaxTimestampOffset(context.Background(), bounds.HighWatermark)
	must.Succeed(t, err)
	return append(view, fmt.Sprintf("newest: %+v", latest))
}

// Readers, ListOffsets and producers find in the copy what they found before, byte for byte.
func TestMoveChangesNothing(t *testing.T) {
	testtier.Change(t)
	for seed := range uint64(20) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { compareMoved(t, rand.New(rand.NewPCG(seed, 1))) })
		})
	}
}

func compareMoved(t *testing.T, random *rand.Rand) {
	memory := vfs.NewMem(64 << 20)
	b := newBench(t, memory, storage.Options{RetentionInterval: -1, CompactionInterval: -1})
	b.config.SegmentBytes, b.config.IndexInterval = int64(150+random.IntN(600)), random.IntN(300)
	b.config.Compact, b.config.VerifyTransactions = random.IntN(2) == 0, false
	other, err := openOther(memory)
	must.Succeed(t, err)
	p := b.take()
	p = newHistory(t, random).extend(p, 60, b.takeMoved)
	for range 3 {
		epoch := p.Epoch()
		before := view(t, p, epoch)
		must.Succeed(t, move(memory, p, storage.MoveOptions{Volume: other}))
		p.Abandon()
		p = b.takeMoved()
		after := view(t, p, epoch)
		for i := range before {
			if i >= len(after) || before[i] != after[i] {
				t.Fatalf("was %s\nis  %s", before[i], after[min(i, len(after)-1)])
			}
		}
		appendDurable(t, p, stamped(t, 1100))
	}
}

// history makes random changes to a log.
type history struct {
	t         *testing.T
	random    *rand.Rand
	steps     int
	sequences map[int64]int32
	open      map[int64]bool
}

func newHistory(t *testing.T, random *rand.Rand) *history {
	return &history{t: t, random: random, sequences: map[int64]int32{}, open: map[int64]bool{}}
}

// extend returns the last leader. Without takeOver, that is p.
func (h *history) extend(p *storage.Partition, steps int, takeOver func() *storage.Partition) *storage.Partition {
	t, random := h.t, h.random
	for end := h.steps + steps; h.steps < end; h.steps++ {
		id := int64(random.IntN(4))
		switch n := random.IntN(20); {
		case n < 8:
			appendDurable(t, p, stamped(t, 1000+int64(random.IntN(100)), int64(random.IntN(1100))))
		case n < 10:
			appendDurable(t, p, sequenced(t, 100+id, 0, h.sequences[100+id], 2))
			h.sequences[100+id] += 2
		case n < 13:
			transactional, err := buildTransactional(id, h.sequences[id], 1, "t")
			must.Succeed(t, err)
			appendDurable(t, p, transactional)
			h.sequences[id], h.open[id] = h.sequences[id]+1, true
		case n < 15 && h.open[id]:
			ticket, err := p.AppendMarker(storage.MarkerAppend{ProducerID: id, Marker: batch.Marker{Commit: h.steps%2 == 0, Identity: int64(h.steps), HasIdentity: true}})
			must.Succeed(t, err)
			must.Succeed(t, ticket.WaitDurable(context.Background()))
			h.open[id] = false
		case n == 15:
			_, err := p.DeleteRecords(context.Background(), (p.Offsets().LogStart+p.Offsets().HighWatermark)/2)
			must.Succeed(t, err)
		case n == 16:
			must.Succeed(t, p.Compact(context.Background()))
		case n == 17:
			time.Sleep(20 * time.Second) // the recovery point moves
		case n == 18 && takeOver != nil:
			p.Abandon()
			p = takeOver()
		}
	}
	return p
}

func (b *bench) takeMoved() *storage.Partition {
	b.t.Helper()
	p, err := takeFrom(b.engine, b.fs, b.config)
	must.Succeed(b.t, err)
	return p
}

// Records without timestamps are as old as their file, and their copy is younger.
func TestMovedRecordsExpireInTime(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	synctest.Test(t, func(t *testing.T) {
		memory := vfs.NewMem(64 << 20)
		b := newBench(t, memory, storage.Options{RetentionInterval: time.Hour})
		b.config.SegmentBytes, b.config.RetentionAge = 1, 100*time.Hour
		other, err := openOther(memory)
		must.Succeed(t, err)
		p := b.take()
		appendDurable(t, p, stamped(t, -1))
		time.Sleep(40 * time.Hour)
		appendDurable(t, p, stamped(t, -1))
		for range 2 {
			must.Succeed(t, move(memory, p, storage.MoveOptions{Volume: other}))
			p.Abandon()
			p = b.takeMoved()
			time.Sleep(20 * time.Hour)
		}
		for _, want := range []int64{0, 1, 2} {
			if start := p.Offsets().LogStart; start != want {
				t.Fatalf("log start %d, want %d", start, want)
			}
			time.Sleep(35 * time.Hour)
		}
	})
}
