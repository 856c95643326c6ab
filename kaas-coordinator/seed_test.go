package coordinator_test

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func (p *process) seed(id string, shares bool, offsets ...coordinator.CommitOffset) error {
	return p.SeedOffsets(p.t.Context(), []coordinator.GroupSeed{{Group: id, Share: shares, InitialPartitions: 7, Offsets: offsets}})[0]
}

func TestSeedIsDurableBesideMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		crash := faultfs.NewCrash(64 << 20)
		prepare(t, crash)
		p := start(t, crash, coordinator.Options{}, "g")
		p.lone("g", "")
		o := offsetIn(1, 10)
		o.LeaderEpoch, o.Metadata = 3, "note"
		must.Succeed(t, p.seed("g", false, o))
		wants(t, p.seed("h", false, o), coordinator.ErrNotCoordinator)
		p = start(t, crash.PowerCut(faultfs.SurviveNone), coordinator.Options{}, "g")
		if got := p.fetch("g", o.Partition); got.Offset != 10 || got.LeaderEpoch != 3 || got.Metadata != "note" {
			t.Errorf("fetched %+v", got)
		}
	})
}

func TestSeedAddsOnlyMissingOffsets(t *testing.T) {
	withRecreatedTopic(t, func(t *testing.T, r *recreated) {
		must.Succeed(t, r.commit("g", offsetIn(1, 10)))
		commit := r.stage(offsetIn(3, 30))
		for id := range byte(3) {
			must.Succeed(t, r.seed("g", false, offsetIn(id+1, 5)))
			must.Succeed(t, r.seed("g", false, offsetIn(id+1, 6)))
		}
		r.expect(10, 5, 5)
		commit()
		r.expect(10, 5, 30)
	})
}

func TestSeedOfShareGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options, disabled := withShares()
		p := start(t, prepared(t), options, everySlot()...)
		o := coordinator.CommitOffset{Partition: at("t", 0), TopicID: jobs.TopicID, Offset: 10}
		p.joinShare("a")
		must.Succeed(t, p.seed("g", true, o))
		o.Offset++
		must.Succeed(t, p.seed("g", true, o))
		if got := p.loadJobs(1, 99); got.Err != nil || got.State.Start() != 10 {
			t.Errorf("loaded %+v", got)
		}
		p.expectProgress(share.Progress{End: 10})
		if stored, _ := p.ShareOffsets(t.Context(), "g"); stored[0].State.InitialPartitions != 7 {
			t.Errorf("stored %+v", stored)
		}
		must.Succeed(t, p.seed("new-share", true, o))
		must.Succeed(t, p.seed("new-classic", false, o))
		must.Succeed(t, p.commit("without-id", commitOf("t", 0, 1)))
		wants(t, p.seed("g", false, o), coordinator.ErrGroupNotFound)
		wants(t, p.seed("new-classic", true, o), coordinator.ErrGroupNotFound)
		wants(t, p.seed("", true, o), coordinator.ErrInvalidGroupID)

		p.leaveShare("a")
		must.Succeed(t, p.DeleteTopic(t.Context(), "", o.TopicID))
		if left, err := p.List(t.Context()); err != nil || len(left) != 2 {
			t.Errorf("an abandoned copy leaves %v, %v, want g and without-id", left, err)
		}
		disabled.Store(true)
		wants(t, p.seed("new-share", true, o), coordinator.ErrFeatureDisabled)
	})
}
