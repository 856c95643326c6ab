package coordinator_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

func fixedMemory(growth, slotGrowth, total int64) func() coordinator.MemoryLimits {
	return func() coordinator.MemoryLimits {
		return coordinator.MemoryLimits{Growth: growth, SlotGrowth: slotGrowth, Total: total}
	}
}

func withMetadata(partition int32, bytes int) coordinator.CommitOffset {
	o := commitOf("t", partition, 1)
	o.Metadata = strings.Repeat("m", bytes)
	return o
}

func TestOnlyGrowthIsRefused(t *testing.T) {
	const limit = 100 << 10
	longID := func(i int) string { return fmt.Sprint(strings.Repeat("i", 5000), i) }
	kinds := map[string]func(p *process, i int) error{
		"offsets":  func(p *process, i int) error { return p.commit("old", withMetadata(int32(i+1), 4000)) },
		"metadata": func(p *process, i int) error { return p.commit("wide", withMetadata(int32(i), 4000)) },
		"groups":   func(p *process, i int) error { return p.commit(longID(i), withMetadata(0, 0)) },
		"refused commits": func(p *process, i int) error {
			return failureOf(p.Commit(p.t.Context(), longID(i), coordinator.CommitRequest{Identity: standalone()}))
		},
		"groups that are only joined": func(p *process, i int) error {
			return failureOf(p.Join(p.t.Context(), longID(i), joining("")))
		},
		"transactional ids": func(p *process, i int) error {
			return failureOf(p.InitProducerID(p.t.Context(), longID(i), newProducerInit()))
		},
		"share-partitions": func(p *process, i int) error {
			starts := map[share.Partition]int64{{Topic: longID(0), TopicID: jobs.TopicID, Partition: int32(i)}: 1}
			return p.ResetShareOffsets(p.t.Context(), "queue", starts)
		},
	}
	for name, grow := range kinds {
		for limited, memory := range map[string]func() coordinator.MemoryLimits{
			"all slots": fixedMemory(limit, 9*limit, 9*limit),
			"one slot":  fixedMemory(9*limit, limit, 9*limit),
		} {
			t.Run(name+" in "+limited, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					o, _ := withShares()
					o.ProducerIDs, o.Slots, o.Memory = &producerIDs{}, 1, memory
					p := start(t, prepared(t), o, "a")
					must.Succeed(t, p.commit("old", withMetadata(0, 10)))
					for partition := range int32(50) {
						must.Succeed(t, p.commit("wide", withMetadata(partition, 0)))
					}
					p.register("old")
					var err error
					for i := 0; i < 50 && !errors.Is(err, group.ErrNotAvailable); i++ {
						err = grow(p, i)
					}
					wants(t, err, group.ErrNotAvailable)
					if used := p.MemoryBytes(); used < limit/2 || used > limit*5/4 || used != p.Usage().MemoryBytes || p.LastRefusal().IsZero() {
						t.Errorf("%d bytes are counted, with %+v", used, p.Usage())
					}
					must.Succeed(t, p.commit("old", withMetadata(0, 20)))
					p.register("old")
					must.Succeed(t, p.Delete(t.Context(), "old"))
					p.stop()
					if used := p.MemoryBytes(); used != 0 {
						t.Errorf("%d bytes stay counted", used)
					}
				})
			})
		}
	}
}

func TestSlotThatDoesNotFitWaitsForMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const offsets, each = 100, 4000
		files, ids := prepared(t), everySlot()[:2]
		p := start(t, files, coordinator.Options{}, ids...)
		for _, id := range ids {
			for partition := range int32(offsets) {
				must.Succeed(t, p.commit(id, withMetadata(partition, each)))
			}
		}
		p.stop()

		var looks atomic.Int32
		p = begin(t, files, coordinator.Options{Memory: func() coordinator.MemoryLimits {
			looks.Add(1)
			return coordinator.MemoryLimits{Total: offsets * each * 3 / 2}
		}}, ids...)
		time.Sleep(5 * time.Second)
		problems := p.Problems()
		if len(problems) != 1 || p.Served() != 1 {
			t.Fatalf("%d slots are served, with %v", p.Served(), problems)
		}
		short, is := errors.AsType[*coordinator.MemoryError](problems[0].Err)
		if !is || short.Missing < offsets*each/4 || short.Missing > offsets*each {
			t.Fatalf("got %#v, want about half of a slot missing", problems[0].Err)
		}
		before := looks.Load()
		time.Sleep(10 * time.Second)
		if n := looks.Load() - before; n > 11 {
			t.Errorf("%d looks at the memory: the slot is replayed although none was freed", n)
		}

		served, waiting := ids[0], ids[1]
		if slot.Of(served, slot.DefaultCount) == problems[0].Slot {
			served, waiting = waiting, served
		}
		must.Succeed(t, p.Delete(t.Context(), served))
		time.Sleep(2 * time.Second)
		if got := p.fetch(waiting, at("t", offsets-1)); len(got.Metadata) != each || len(p.Problems()) > 0 {
			t.Errorf("got %+v, with %v", got, p.Problems())
		}
	})
}
