package coordinator_test

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

func (p *process) loadPartition(index int32) share.Loaded {
	p.t.Helper()
	load := share.Load{Partition: jobs, Start: share.NoStart}
	load.Partition.Partition = index
	results, err := p.LoadShares(p.t.Context(), "g", []share.Load{load})
	must.Succeed(p.t, err)
	return results[0]
}

// withPartitions takes the slot over, with another partition count of the topic t.
func (p *process) withPartitions(count int32) *process {
	o, _ := withShares()
	o.Consumers.Topics = func() consumer.Topics { return &partitionCounts{"t": count} }
	return start(p.t, p.fs, o, "g")
}

func TestAddedSharePartitionsStartAtZero(t *testing.T) {
	inShareGroup(t, func(t *testing.T, p *process) {
		must.Succeed(t, p.writeJobs(p.loadJobs(0, 7), 1, 20))
		p.leaveShare("a")
		must.Succeed(t, p.resetJobs(9))
		p = p.withPartitions(4)
		p.expectProgress(share.Progress{End: 9}, share.Progress{}, share.Progress{})
		p.joinShare("a")
		for _, index := range []int32{3, 2} {
			if loaded := p.loadPartition(index); loaded.Err != nil || loaded.State.End != 0 {
				t.Errorf("partition %d: %+v", index, loaded)
			}
		}
		wants(t, p.loadPartition(1).Err, share.ErrNoState) // it was there from the start

		p.leaveShare("a")
		must.Succeed(t, failureOf(p.DeleteShareOffsets(t.Context(), "g", []string{"t"})))
		p.joinShare("a")
		must.Succeed(t, p.loadJobs(0, 7).Err)
		wants(t, p.loadPartition(3).Err, share.ErrNoState)
	})
}

func TestAddedSharePartitionsWithoutAStoredCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := (&process{t: t, fs: prepared(t)}).withPartitions(0) // stores no count, like v0.0.4
		p.joinShare("a")
		must.Succeed(t, p.loadJobs(0, 7).Err)
		p = p.withPartitions(3)
		must.Succeed(t, p.loadPartition(2).Err)
		must.Succeed(t, p.loadPartition(1).Err)
		p.expectProgress(share.Progress{End: 7}, share.Progress{}, share.Progress{})
	})
}
