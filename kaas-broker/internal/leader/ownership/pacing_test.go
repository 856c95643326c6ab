package ownership_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// manyProducers make a manifest that takes a whole turn, and a slot with a long replay.
const manyProducers = 2200

// plannedWithSlot is planned with one slot, and counts the calls of OnLeaderChange.
func plannedWithSlot(t *testing.T, test func(b *bench, p *plan, changes *atomic.Int32)) {
	var b *bench
	var changes atomic.Int32
	p := &plan{mine: map[assignment.Key]bool{active.Slot(0): true}}
	slots := &ownership.Slots{Count: 1, Config: storage.DefaultConfig(), Open: func(int) (vfs.Dir, error) { return b.fs.OpenDir("slot") }}
	bubbleBefore(t, ownership.Options{Plan: p, Slots: slots, OnLeaderChange: func() { changes.Add(1) }}, func(made *bench) {
		b = made
		must.Succeed(t, b.fs.MkdirAll("slot"))
		dir, err := b.fs.OpenDir("slot")
		must.Succeed(t, err)
		must.Succeed(t, errors.Join(storage.InitPartition(dir, 0), dir.Close()))
	}, func(b *bench) { test(b, p, &changes) })
}

// addProducers writes a record for each, and then the manifest.
func addProducers(t *testing.T, p *storage.Partition, count int64) {
	for id := range count {
		builder := batch.NewBuilder()
		builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = id, 0, 0
		builder.Add(time.Now().UnixMilli(), nil, nil)
		data, err := builder.Build()
		must.Succeed(t, err)
		_, err = p.Append(data, storage.AppendOptions{})
		must.Succeed(t, err)
	}
	must.Succeed(t, write(t, p))
	_, err := p.DeleteRecords(t.Context(), 1)
	must.Succeed(t, err)
}

func TestHandoversTakeTurns(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		producers int64 // of the one that follows an old partition
		slot      bool
		ledAgain  bool // the old partition, after 100 ms
		timeout   time.Duration
		want      time.Duration
	}{
		"a new partition":            {1, false, false, time.Minute, 0},
		"a small slot":               {1, true, false, time.Minute, 0},
		"an old partition":           {manyProducers, false, true, time.Minute, 130 * ms},
		"a large slot":               {manyProducers, true, true, time.Minute, 130 * ms},
		"the next leader hangs":      {manyProducers, false, false, time.Minute, 400 * ms},
		"a short timeout":            {manyProducers, false, false, 1200 * ms, 200 * ms},
		"an earlier release's limit": {manyProducers, false, false, time.Second, 0},
	} {
		t.Run(name, func(t *testing.T) {
			plannedWithSlot(t, func(b *bench, p *plan, changes *atomic.Int32) {
				topic := b.publish("events", 2)
				p.assign(key(topic, 0), true)
				p.assign(key(topic, 1), true)
				first, second, k := b.led(topic, 0), b.led(topic, 1), key(topic, 1)
				if c.slot {
					second, _ = b.Acquire(b.t.Context(), 0)
					k = active.Slot(0)
				}
				addProducers(b.t, first, manyProducers)
				addProducers(b.t, second, c.producers)
				p.assign(key(topic, 0), false)
				p.assign(k, false)
				changes.Store(0)
				must.Succeed(b.t, b.Release(b.t.Context(), key(topic, 0), first.Epoch()))
				began, took := time.Now(), make(chan time.Duration, 1)
				ctx, cancel := context.WithTimeout(b.t.Context(), c.timeout)
				defer cancel()
				go func() {
					if err := b.Release(ctx, k, second.Epoch()); err != nil {
						b.t.Error(err)
					}
					took <- time.Since(began)
				}()
				if time.Sleep(100 * ms); c.want > 0 {
					must.Succeed(b.t, write(b.t, second)) // it is served while it waits
				}
				if c.ledAgain {
					p.mu.Lock()
					p.epoch = int32(first.Epoch()) + 1
					p.mu.Unlock()
					p.assign(k, false)
				}
				if got := <-took; got != c.want || changes.Load() != 2 {
					b.t.Errorf("released after %v with %d leader changes, want %v and 2", got, changes.Load(), c.want)
				}
			})
		})
	}
}

func TestLargestManifestGoesFirstWithALongerTurn(t *testing.T) {
	plannedWithSlot(t, func(b *bench, p *plan, _ *atomic.Int32) {
		topic := b.publish("events", 2)
		var epochs [2]storage.Epoch
		for i, producers := range []int64{manyProducers, 4 * manyProducers} {
			p.assign(key(topic, int32(i)), true)
			led := b.led(topic, int32(i))
			addProducers(b.t, led, producers)
			epochs[i] = led.Epoch()
			p.assign(key(topic, int32(i)), false)
		}
		var released [2]time.Time
		var requests sync.WaitGroup
		for i, epoch := range epochs {
			requests.Go(func() {
				if err := b.Release(b.t.Context(), key(topic, int32(i)), epoch); err != nil {
					b.t.Error(err)
				}
				released[i] = time.Now()
			})
			time.Sleep(time.Millisecond)
		}
		if requests.Wait(); released[0].Sub(released[1]) != 1200*time.Millisecond {
			b.t.Errorf("the smaller one followed after %v, want three turns", released[0].Sub(released[1]))
		}
	})
}

func TestTurnsDoNotOverlap(t *testing.T) {
	plannedWithSlot(t, func(b *bench, p *plan, _ *atomic.Int32) {
		topic := b.publish("events", 3)
		var epochs []storage.Epoch
		for i := range int32(3) {
			p.assign(key(topic, i), true)
			led := b.led(topic, i)
			addProducers(b.t, led, manyProducers/10)
			epochs = append(epochs, led.Epoch())
			p.assign(key(topic, i), false)
		}
		var released [3]time.Duration
		var requests sync.WaitGroup
		began := time.Now()
		for i, arrival := range []time.Duration{0, 10 * time.Millisecond, 100 * time.Millisecond} {
			requests.Go(func() {
				time.Sleep(arrival)
				if err := b.Release(b.t.Context(), key(topic, int32(i)), epochs[i]); err != nil {
					b.t.Error(err)
				}
				released[i] = time.Since(began)
			})
		}
		if requests.Wait(); released[0] != released[1] || released[2] < released[0]+400*time.Millisecond {
			b.t.Errorf("released after %v, want two together, and the third after their turn", released)
		}
	})
}

func TestShutdownLimitsTurns(t *testing.T) {
	const ms = time.Millisecond
	plannedWithSlot(t, func(b *bench, p *plan, _ *atomic.Int32) {
		topic := b.publish("events", 3)
		var epochs []storage.Epoch
		for i := range int32(3) {
			p.assign(key(topic, i), true)
			led := b.led(topic, i)
			addProducers(b.t, led, manyProducers)
			epochs = append(epochs, led.Epoch())
			p.assign(key(topic, i), false)
		}
		b.LimitPacing(time.Now().Add(time.Second))
		for i, want := range []time.Duration{30 * ms, 400 * ms, 0} {
			began := time.Now()
			must.Succeed(b.t, b.Release(b.t.Context(), key(topic, int32(i)), epochs[i]))
			if got := time.Since(began); got != want {
				b.t.Errorf("partition %d was released after %v, want %v", i, got, want)
			}
		}
	})
}

func TestLongReplayFollowsBusyPartitions(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		records, load  int64
		planned        bool
		takeover, want time.Duration
	}{
		"a busy partition":   {manyProducers, steady, false, 95 * ms, 155 * ms},
		"a planned takeover": {manyProducers, 0, true, 95 * ms, 155 * ms},
		"its takeover hangs": {manyProducers, steady, false, time.Minute, 300 * ms},
		"a longer replay":    {20_000, steady, false, time.Minute, 400 * ms},
		"an idle partition":  {manyProducers, 0, false, 95 * ms, 0},
		"a small slot":       {1, steady, false, 95 * ms, 0},
	} {
		t.Run(name, func(t *testing.T) {
			plannedWithSlot(t, func(b *bench, p *plan, _ *atomic.Int32) {
				slot, err := b.Acquire(b.t.Context(), 0)
				must.Succeed(b.t, err)
				addProducers(b.t, slot, c.records)
				topic := b.publish("events", 1)
				synctest.Wait()
				p.loads, p.leaderless = map[int32]int64{0: c.load}, !c.planned
				b.onFile(func(op vfs.Op) error {
					if _, claim := claims(op); claim {
						time.Sleep(c.takeover)
					}
					return nil
				})
				p.assign(key(topic, 0), true)
				began := time.Now()
				if _, err := b.Acquire(b.t.Context(), 0); err != nil || time.Since(began) != c.want {
					b.t.Errorf("acquired after %v, want %v: %v", time.Since(began), c.want, err)
				}
				b.led(topic, 0)
			})
		})
	}
}
