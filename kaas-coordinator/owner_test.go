package coordinator_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const historyIDs = 6

// playHistory changes the offsets and transactional ids of a single slot.
func (p *process) playHistory(seed uint64, steps int) {
	random, ctx := rand.New(rand.NewPCG(seed, 0)), p.t.Context()
	for step := range int64(steps) {
		switch id := fmt.Sprint(random.IntN(historyIDs)); random.IntN(8) {
		case 0:
			_ = p.Delete(ctx, id) // the group may be missing
		case 1:
			_, _ = p.DeleteOffsets(ctx, id, []offset.Partition{at("t", random.Int32N(50))})
		case 2, 3:
			producer := p.register(id)
			p.begin(id, id, producer, partitionOf("t", 0))
			must.Succeed(p.t, p.stageAs(id, id, producer, offsetIn(byte(1+random.IntN(3)), step)))
			if random.IntN(2) == 0 {
				must.Succeed(p.t, p.EndTransaction(ctx, id, producer, true))
			}
		default:
			p.commitPartitions(id, standalone(), 1+random.Int32N(100), step)
		}
	}
}

func (p *process) dumpHistory() string {
	synctest.Wait()
	dump := fmt.Sprintln(p.Usage().Offsets)
	for i := range historyIDs {
		dump += fmt.Sprintln(p.Fetch(p.t.Context(), fmt.Sprint(i), coordinator.FetchRequest{RequireStable: true}))
		dump += fmt.Sprintln(p.DescribeTransaction(p.t.Context(), fmt.Sprint(i)))
	}
	return dump
}

func oneSlot() coordinator.Options {
	o, _ := transactional()
	o.Slots = 1
	return o
}

func TestHistoryReplaysAfterACrashInTrimming(t *testing.T) {
	for step, crashed := int64(1), true; crashed; step++ {
		synctest.Test(t, func(t *testing.T) {
			crash, cut := faultfs.NewCrash(64<<20), newFuse(step, errors.New("power cut"))
			prepare(t, crash)
			var trimming atomic.Bool
			p := start(t, faultfs.NewFault(crash, func(op vfs.Op) error {
				if trimming.Load() {
					return cut.hook(op)
				}
				return nil
			}), oneSlot(), "a")
			p.playHistory(uint64(step), 30)
			want := p.dumpHistory()
			trimming.Store(true)
			err := p.Rewrite(t.Context(), 0)
			if crashed = cut.blown(); !crashed {
				must.Succeed(t, err)
			}
			if got := start(t, crash.PowerCut(faultfs.SurviveSeeded(uint64(step))), oneSlot(), "a").dumpHistory(); got != want {
				t.Fatalf("after a crash at call %d:\n%s\nwant\n%s", step, got, want)
			}
		})
	}
}

func TestHistoryReplaysAfterConcurrentTrimming(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := oneSlot()
		p := start(t, prepared(t), o, "a")
		for seed := range uint64(20) {
			var trim sync.WaitGroup
			var err error
			trim.Go(func() { err = p.Rewrite(t.Context(), 0) })
			p.playHistory(seed, 10)
			trim.Wait()
			must.Succeed(t, err)
			want := p.dumpHistory()
			p.stop()
			if p = start(t, p.fs, o, "a"); p.dumpHistory() != want {
				t.Fatalf("seed %d:\n%s\nwant\n%s", seed, p.dumpHistory(), want)
			}
		}
	})
}

func TestLogStaysShort(t *testing.T) {
	for name, c := range map[string]struct {
		id                 string
		partitions         int32
		rounds, maxRecords int64
		restart            bool
	}{
		"many commits":             {"g", 5000, 8, 16_000, false},
		"an id that needs escapes": {strings.Repeat("\x01", 2000), 100, 4, 300, false},
		"many leaders":             {"g", 1, 30, 12, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := start(t, prepared(t), oneSlot(), "a")
				for round := range c.rounds {
					p.commitPartitions(c.id, standalone(), c.partitions, round)
					if synctest.Wait(); c.restart { // an endless trim would never get here
						p.stop()
						p = start(t, p.fs, oneSlot(), "a")
					}
					log := p.taken[0].Offsets()
					if got := p.fetch(c.id, at("t", c.partitions-1)).Offset; got != round || log.LogEnd-log.LogStart > c.maxRecords {
						t.Fatalf("round %d: offset %d in the log %+v", round, got, log)
					}
				}
			})
		})
	}
}
