package coordinator_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func imported(position int64) coordinator.HeldOffset { return coordinator.HeldOffset{Offset: position} }

func localCommit(position int64) coordinator.HeldOffset {
	return coordinator.HeldOffset{Offset: position, Local: true}
}

// imports imports an offset of the group g, and checks the result and what a consumer fetches.
func (p *process) imports(epoch int32, counter int64, o coordinator.CommitOffset, want coordinator.HeldOffset) coordinator.ImportResult {
	p.t.Helper()
	o.LeaderEpoch = 7
	groups := []coordinator.GroupImport{{Group: "g", Offsets: []coordinator.CommitOffset{o}}}
	result := p.ImportOffsets(p.t.Context(), offset.Snapshot{Epoch: epoch, Counter: counter}, groups)[0]
	must.Succeed(p.t, result.Err)
	if got := p.fetch("g", o.Partition); result.Offsets[0] != want || got.Offset != want.Offset || got.LeaderEpoch != -1 {
		p.t.Fatalf("reported %+v and fetched %+v, want %+v", result, got, want)
	}
	return result
}

func TestImportReplacesOnlyEarlierImports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		crash := faultfs.NewCrash(64 << 20)
		prepare(t, crash)
		p := start(t, crash, coordinator.Options{}, "g")
		p.imports(0, 0, commitOf("t", 0, 10), imported(-1))
		wants(t, p.Delete(t.Context(), "g"), coordinator.ErrGroupNotFound)
		p.imports(2, 4, commitOf("t", 1, 10), imported(10))
		must.Succeed(t, p.commit("g", commitOf("t", 1, 3)))
		p.imports(2, 5, commitOf("t", 0, 10), imported(10))

		after := crash.PowerCut(faultfs.SurviveNone)
		p.stop()
		p = start(t, after, coordinator.Options{}, "g")
		p.imports(2, 5, commitOf("t", 0, 11), imported(10))
		p.imports(1, 9, commitOf("t", 0, 11), imported(10))
		p.imports(3, 1, commitOf("t", 0, 4), imported(4))
		p.imports(3, 3, commitOf("t", 0, 4), imported(4))
		p.imports(3, 2, commitOf("t", 0, 9), imported(4))
		p.imports(3, 4, commitOf("t", 1, 20), localCommit(3))

		must.Succeed(t, p.Delete(t.Context(), "g"))
		p.imports(3, 5, commitOf("t", 1, 20), imported(20))
	})
}

func TestImportSkipsAGroupWithMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, prepared(t), coordinator.Options{}, "g")
		p.imports(1, 1, commitOf("t", 0, 10), imported(10))
		p.lone("g", "")
		if !p.imports(1, 2, commitOf("t", 0, 20), imported(10)).HasMembers {
			t.Error("the member is not reported")
		}
		time.Sleep(time.Minute) // the session expires
		p.imports(1, 3, commitOf("t", 0, 20), imported(20))
	})
}

func TestImportYieldsToAnOpenTransaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _ := transacting(t, "tx", "g")
		p.imports(1, 1, commitOf("t", 0, 10), imported(10))
		producer := p.register("tx")
		p.begin("tx", "g", producer, partitionOf("out", 0))
		must.Succeed(t, p.stageAs("tx", "g", producer, commitOf("t", 0, 15)))
		p.imports(1, 2, commitOf("t", 0, 20), localCommit(10))
		must.Succeed(t, p.EndTransaction(t.Context(), "tx", producer, true))
		synctest.Wait()
		p.imports(1, 3, commitOf("t", 0, 20), localCommit(15))
	})
}

func TestImportRewritesAnUnchangedOffsetBeforeItExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, prepared(t), coordinator.Options{Offsets: coordinator.OffsetConfig{Retention: time.Hour}}, "g")
		log := p.taken[slot.Of("g", slot.DefaultCount)]
		for i, want := range []int64{1, 0, 1, 0, 1} {
			synctest.Wait()
			before := log.Offsets().LogEnd
			p.imports(1, int64(i+1), commitOf("t", 0, 10), imported(10))
			if got := log.Offsets().LogEnd - before; got != want {
				t.Fatalf("import %d has written %d records, want %d", i+1, got, want)
			}
			time.Sleep(20 * time.Minute)
		}
	})
}

func TestImportAfterATopicWasRecreated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, current := commitOf("t", 0, 1), commitOf("t", 0, 2)
		old.TopicID, current.TopicID = uuid.UUID{1}, uuid.UUID{2}
		p := start(t, prepared(t), coordinator.Options{Topics: topics{"t": current.TopicID}}, "g")
		must.Succeed(t, p.commit("g", old))
		p.imports(1, 1, current, imported(2))
		must.Succeed(t, p.commit("g", current))
		p.ImportOffsets(t.Context(), offset.Snapshot{Epoch: 1, Counter: 2}, []coordinator.GroupImport{
			{Group: "g", Offsets: []coordinator.CommitOffset{old}},
		})
		p.imports(1, 3, current, localCommit(2))
	})
}

func TestImportReportsErrorsForEachGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, prepared(t), coordinator.Options{}, "g", "h")
		offsets := []coordinator.CommitOffset{commitOf("t", 0, 1), commitOf("t", 1, 1)}
		offsets[1].Metadata = strings.Repeat("x", 5000)
		results := p.ImportOffsets(t.Context(), offset.Snapshot{Counter: 1}, []coordinator.GroupImport{
			{Group: "abroad", Offsets: offsets[:1]}, {Group: "g", Offsets: offsets}, {Group: "h", Offsets: offsets[:1]},
		})
		wants(t, results[0].Err, coordinator.ErrNotCoordinator)
		wants(t, results[1].Err, coordinator.ErrMetadataTooLarge)
		must.Succeed(t, results[2].Err)
		p.imports(0, 0, offsets[0], imported(1))
	})
}
