package coordinator_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

func TestShareEpochRisesWithMembersTopicsAndTakeovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withShares()
		topics := &partitionCounts{}
		o.Consumers.Topics = func() consumer.Topics { return topics }
		p := start(t, prepared(t), o, "g")
		expect := func(sent, epoch int32, partitions ...int32) {
			t.Helper()
			result, err := p.shareBeat("a", sent)
			if got := (&reader{owned: result.Assignment}).partitions(); err != nil || result.Epoch != epoch || !slices.Equal(got, partitions) {
				t.Fatalf("got %+v, %v; want epoch %d with %v", result, err, epoch, partitions)
			}
		}
		p.joinShare("a")
		topics = &partitionCounts{"t": 2}
		expect(2, 3, 0, 1)
		topics = &partitionCounts{"t": 2, "unrelated": 1}
		expect(3, 3)
		p.joinShare("b")
		expect(3, 4, 0)
		expect(3, 4, 0) // the response was lost
		if full, err := p.shareBeat("a", 4, "t"); full.Epoch != 4 || len(full.Assignment) != 1 {
			t.Errorf("a full heartbeat got %+v, %v", full, err)
		}
		p = p.successor()
		time.Sleep(30 * time.Second)
		expect(4, 5, 0)
		time.Sleep(30 * time.Second) // b expires
		expect(5, 6, 0, 1)
		time.Sleep(time.Hour)
		expectGroup(t, p, group.Share, group.Empty, 0)
	})
}

func TestRefusedShareHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withShares()
		o.Shares.MaxSize, o.Groups.Room = 2, group.NewRoom(200_000)
		p, large := start(t, prepared(t), o, "g"), strings.Repeat("t", 70_000)
		wants(t, failureOf(p.shareBeat("a", 0)), consumer.ErrInvalidRequest)
		wants(t, failureOf(p.shareBeat("a", -2)), consumer.ErrInvalidRequest)
		wants(t, failureOf(p.shareBeat(" ", 0, "t")), consumer.ErrInvalidRequest)
		wants(t, failureOf(p.shareBeat("a", 1)), coordinator.ErrGroupNotFound)
		must.Succeed(t, failureOf(p.shareBeat("a", 0, large)))
		wants(t, failureOf(p.shareBeat("a", 3)), consumer.ErrFencedEpoch)
		wants(t, failureOf(p.shareBeat("b", 0, large)), group.ErrNotAvailable)
		wants(t, failureOf(p.shareBeat("b", 2)), group.ErrUnknownMember)
		p.joinShare("b")
		wants(t, failureOf(p.shareBeat("c", 0, "t")), group.ErrGroupMaxSize)
		p.joinShare("b")
		if p.stop(); o.Groups.Room.Used() != 0 {
			t.Errorf("%d bytes are still counted", o.Groups.Room.Used())
		}
	})
}

func TestShareGroupsAndOtherTypesExcludeEachOther(t *testing.T) {
	inShareGroup(t, func(t *testing.T, p *process) {
		p.leaveShare("a")
		wants(t, failureOf(p.Join(t.Context(), "g", joining(""))), group.ErrInconsistentProtocol)
		wants(t, failureOf(p.Sync(t.Context(), "g", group.SyncRequest{})), group.ErrUnknownMember)
		wants(t, p.Heartbeat(t.Context(), "g", standalone()), group.ErrUnknownMember)
		wants(t, (&reader{group: "g", id: "a"}).beat(t.Context(), p), coordinator.ErrGroupNotFound)
		wants(t, p.commit("g", commitOf("t", 0, 1)), coordinator.ErrGroupNotFound)
		wants(t, failureOf(p.DeleteOffsets(t.Context(), "g", nil)), coordinator.ErrGroupNotFound)
		imports := []coordinator.GroupImport{{Group: "g", Offsets: []coordinator.CommitOffset{commitOf("t", 0, 1)}}}
		wants(t, p.ImportOffsets(t.Context(), offset.Snapshot{Epoch: 1}, imports)[0].Err, coordinator.ErrGroupNotFound)
		p = p.successor()
		expectGroup(t, p, group.Share, group.Empty, 0)

		must.Succeed(t, p.Delete(t.Context(), "g"))
		must.Succeed(t, p.commit("g", commitOf("t", 0, 1)))
		wants(t, failureOf(p.shareBeat("a", 0, "t")), coordinator.ErrGroupNotFound)
		wants(t, p.resetJobs(0), coordinator.ErrGroupNotFound)
		wants(t, p.loadJobs(1, 0).Err, share.ErrNotSubscribed)
		expectGroup(t, p.successor(), group.Classic, group.Empty, 0)
	})
}

func TestDisabledShareGroupsAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, disabled := withShares()
		p := start(t, prepared(t), o, "g")
		p.joinShare("a")
		loaded := p.loadJobs(1, 0)
		disabled.Store(true)
		wants(t, p.writeJobs(loaded, 1, 20), share.ErrFenced)
		wants(t, failureOf(p.shareBeat("a", 0, "t")), coordinator.ErrFeatureDisabled)
		wants(t, p.resetJobs(0), coordinator.ErrFeatureDisabled)
	})
}
