package coordinator_test

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

func (p *process) commitPartitions(id string, who group.Identity, count int32, position int64) {
	p.t.Helper()
	r := coordinator.CommitRequest{Identity: who}
	for partition := range count {
		o := commitOf("t", partition, position)
		o.TopicID = jobs.TopicID
		r.Offsets = append(r.Offsets, o)
	}
	must.Succeed(p.t, failureOf(p.Commit(p.t.Context(), id, r)))
}

func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // empties the pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// The limits are the figures of docs/operate/sizing.md.
func TestMemoryOfAccumulatedState(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	for name, c := range map[string]struct {
		ids, each, maxBytes int64
		add                 func(p *process, id string)
	}{
		"offset":           {300, 100, 110, func(p *process, id string) { p.commitPartitions(id, standalone(), 100, 1) }},
		"transactional id": {6000, 1, 250, func(p *process, id string) { p.register(id) }},
		"group": {1000, 1, 2500, func(p *process, id string) {
			member := p.lone(id, "")
			p.commitPartitions(id, member, 1, 1)
			must.Succeed(p.t, failureOf(p.Leave(p.t.Context(), id, []group.LeaveRequest{{MemberID: member.MemberID}})))
		}},
		"share-partition": {50, 100, 800, func(p *process, id string) {
			starts := map[share.Partition]int64{}
			for i := range int32(100) {
				starts[share.Partition{Topic: "t", TopicID: jobs.TopicID, Partition: i}] = 1
			}
			must.Succeed(p.t, p.ResetShareOffsets(p.t.Context(), id, starts))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o, _ := withShares()
				o.ProducerIDs, o.Slots = &producerIDs{}, 1
				o.Offsets.Retention, o.Transactions.IDExpiry = time.Hour, time.Hour
				files := prepared(t)
				p := start(t, files, o, "a")
				for i := range c.ids {
					c.add(p, fmt.Sprintf("application-%08d", i))
				}
				written := p.Usage()
				p.stop()
				before := liveHeap() // includes the files
				p = start(t, files, o, "a")
				heap, usage := liveHeap()-before, p.Usage()
				each := heap / (c.ids * c.each)
				t.Logf("%d bytes each; heap %d, %+v", each, heap, usage)
				if each > c.maxBytes || usage.MemoryBytes < heap*2/3 || usage.MemoryBytes > heap*3/2 || usage != written {
					t.Errorf("want at most %d bytes each, an estimate near the heap, and %+v", c.maxBytes, written)
				}
				time.Sleep(3 * time.Hour)
				listed, err := p.List(t.Context())
				must.Succeed(t, err)
				for _, g := range listed {
					if g.Type == group.Share {
						must.Succeed(t, p.Delete(t.Context(), g.ID))
					}
				}
				synctest.Wait()
				if left := p.Usage(); left.Offsets != 0 || left.TransactionalIDs != 0 || left.MemoryBytes > 1000 || left.MemoryBytes < 0 {
					t.Errorf("expiry leaves %+v", left)
				}
			})
		})
	}
}
