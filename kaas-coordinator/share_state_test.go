package coordinator_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestShareLoadCreatesStateOnceAndOnlyForSubscribers(t *testing.T) {
	inShareGroup(t, func(t *testing.T, p *process) {
		wants(t, p.loadJobs(1, share.NoStart).Err, share.ErrNoState)
		must.Succeed(t, failureOf(p.shareBeat("a", 0, "other")))
		wants(t, p.loadJobs(1, 5).Err, share.ErrNotSubscribed)
		p.expectProgress()
		p.joinShare("b")
		must.Succeed(t, p.loadJobs(1, 10).Err)
		p = p.successor()
		must.Succeed(t, p.loadJobs(1, 99).Err)
		p.expectProgress(share.Progress{End: 10})
	})
}

func TestShareLoadFencesEarlierLeaders(t *testing.T) {
	inShareGroup(t, func(t *testing.T, p *process) {
		replaced, current := p.loadJobs(1, 0), p.loadJobs(2, 0)
		for range 2 {
			must.Succeed(t, p.writeJobs(current, 1, 20))
			wants(t, p.writeJobs(replaced, 7, 10), share.ErrFenced)
			wants(t, p.loadJobs(1, 0).Err, share.ErrFenced)
			p.expectProgress(progressTo(20))
			p = p.successor()
		}
		p.leaveShare("a")
		must.Succeed(t, p.resetJobs(3))
		wants(t, p.loadJobs(1, 0).Err, share.ErrFenced)
	})
}

func TestLateShareWritesChangeNothing(t *testing.T) {
	inShareGroup(t, func(t *testing.T, p *process) {
		loaded := p.loadJobs(1, 0)
		must.Succeed(t, failureOf(p.WriteShares(t.Context(), "g", []share.Write{writeOf(loaded, 2, 20), writeOf(loaded, 1, 10)})))
		must.Succeed(t, p.Rewrite(t.Context(), slot.Of("g", slot.DefaultCount))) // trims the log
		p = p.successor()
		for sequence := range int64(3) {
			must.Succeed(t, p.writeJobs(loaded, sequence, 10))
		}
		p.expectProgress(progressTo(20))
		if offsets := p.Census(10).Offsets; len(offsets) != 1 || offsets[0].Offset != 18 {
			t.Errorf("the offsets for the lag are %+v", offsets)
		}
	})
}

func TestShareAdministrationNeedsAnEmptyGroupAndFencesTheLeader(t *testing.T) {
	const fresh = 77
	for name, c := range map[string]struct {
		change func(*process) error
		start  int64
	}{
		"reset":           {func(p *process) error { return p.resetJobs(3) }, 3},
		"negative reset":  {func(p *process) error { return p.resetJobs(-1) }, fresh},
		"deleted offsets": {func(p *process) error { return failureOf(p.DeleteShareOffsets(p.t.Context(), "g", []string{"t"})) }, fresh},
		"deleted group":   {func(p *process) error { return p.Delete(p.t.Context(), "g") }, fresh},
	} {
		t.Run(name, func(t *testing.T) {
			inShareGroup(t, func(t *testing.T, p *process) {
				old := p.loadJobs(1, 0)
				wants(t, c.change(p), coordinator.ErrNonEmptyGroup)
				p.leaveShare("a")
				must.Succeed(t, p.writeJobs(old, 1, 20)) // a consumer acknowledges while it closes
				must.Succeed(t, c.change(p))
				wants(t, p.writeJobs(old, 0, 0), share.ErrFenced)
				p = p.successor()
				p.joinShare("b")
				must.Succeed(t, p.loadJobs(1, fresh).Err)
				wants(t, p.writeJobs(old, 2, 30), share.ErrFenced)
				p.expectProgress(share.Progress{End: c.start})
			})
		})
	}
}

func TestShareCallsWaitUntilTheyAreDurable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withShares()
		syncs := holding(vfs.OpSync)
		defer syncs.open()
		p := start(t, faultfs.NewFault(prepared(t), syncs.hook), o, "g")
		p.joinShare("a")
		loaded := p.loadJobs(1, 0)
		write := func() error { return p.writeJobs(loaded, 1, 20) }
		calls := []func() error{write, write, func() error { return p.loadJobs(2, 0).Err }}
		results := make(chan error, len(calls))
		syncs.shut()
		for i, call := range calls {
			go func() { results <- call() }()
			if synctest.Wait(); len(results) > 0 {
				t.Fatalf("call %d returned %v before the sync", i, <-results)
			}
		}
		syncs.open()
		for range calls {
			must.Succeed(t, <-results)
		}
	})
}

func TestReplacedCoordinatorConfirmsNoShareWrite(t *testing.T) {
	for sequence := range int64(3) { // empty, repeated and new
		inShareGroup(t, func(t *testing.T, p *process) {
			loaded := p.loadJobs(1, 0)
			must.Succeed(t, p.writeJobs(loaded, 1, 20))
			p.successor()
			time.Sleep(time.Millisecond)
			wants(t, p.writeJobs(loaded, sequence, 20), coordinator.ErrNotCoordinator)
		})
	}
}

func TestDeletedTopicLosesItsShareState(t *testing.T) {
	inShareGroup(t, func(t *testing.T, p *process) {
		loaded, slots := p.loadJobs(1, 4), []int{slot.Of("g", slot.DefaultCount)}
		must.Succeed(t, p.ForgetTopic(t.Context(), slots, "t", uuid.UUID{1}))
		p.expectProgress(share.Progress{End: 4})
		must.Succeed(t, p.ForgetTopic(t.Context(), slots, "t", jobs.TopicID))
		wants(t, p.writeJobs(loaded, 1, 20), share.ErrFenced)
		p.successor().expectProgress()
	})
}

func TestLargeShareResetIsSplitOrRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withShares()
		id := strings.Repeat("g", 30_000)
		p := start(t, prepared(t), o, id)
		reset := func(partitions int32) error {
			starts := map[share.Partition]int64{}
			for i := range partitions {
				starts[share.Partition{Topic: "t", TopicID: jobs.TopicID, Partition: i}] = int64(i)
			}
			return p.ResetShareOffsets(t.Context(), id, starts)
		}
		wants(t, reset(300), coordinator.ErrCommitTooLarge)
		must.Succeed(t, reset(50))
		if offsets, err := p.ShareOffsets(t.Context(), id); len(offsets) != 50 || offsets[49].State.End != 49 {
			t.Errorf("%d offsets, %v", len(offsets), err)
		}
	})
}

func TestShareStateGoesBackAfterARepair(t *testing.T) {
	inShareGroup(t, func(t *testing.T, p *process) {
		must.Succeed(t, p.writeJobs(p.loadJobs(1, 0), 1, 20))
		lost := p.loadJobs(2, 0)
		p.lose("g", `"share_partition"`)
		p = p.successor()
		must.Succeed(t, p.loadJobs(3, share.NoStart).Err)
		wants(t, p.writeJobs(lost, 1, 30), share.ErrFenced)
		p.expectProgress(progressTo(20))
	})
}

func TestShareGroupAndClassicGroupAfterALostDeletion(t *testing.T) {
	create := map[group.Type]func(*process) error{
		group.Share:   func(p *process) error { return p.resetJobs(3) },
		group.Classic: func(p *process) error { return p.commit("g", commitOf("t", 0, 1)) },
	}
	for tombstone, types := range map[string][2]group.Type{`"share_partition"`: {group.Share, group.Classic}, `"offset"`: {group.Classic, group.Share}} {
		synctest.Test(t, func(t *testing.T) {
			o, _ := withShares()
			p := start(t, prepared(t), o, "g")
			must.Succeed(t, create[types[0]](p))
			must.Succeed(t, p.Delete(t.Context(), "g"))
			must.Succeed(t, create[types[1]](p))
			p.lose("g", tombstone)
			for range 2 {
				p = p.successor()
				expectGroup(t, p, types[1], group.Empty, 0)
			}
		})
	}
}
