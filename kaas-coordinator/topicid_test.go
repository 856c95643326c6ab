package coordinator_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// recreated serves the group g, and topics that have had the name t. Their ids are small numbers.
type recreated struct {
	*process
	options coordinator.Options
	catalog topics
	live    byte // the id that the controller knows
}

func withRecreatedTopic(t *testing.T, test func(t *testing.T, r *recreated)) {
	synctest.Test(t, func(t *testing.T) {
		r := &recreated{catalog: topics{}}
		r.options, _ = transactional()
		r.options.Topics = r.catalog
		r.options.TopicGone = func(_ context.Context, id uuid.UUID) (bool, error) { return id[0] != r.live, nil }
		r.process = start(t, prepared(t), r.options, everySlot()...)
		test(t, r)
	})
}

func offsetIn(id byte, position int64) coordinator.CommitOffset {
	o := commitOf("t", 0, position)
	o.TopicID = uuid.UUID{id}
	return o
}

func (r *recreated) use(id byte) { r.live, r.catalog["t"] = id, uuid.UUID{id} }

// expect checks the offsets of the ids from 1 on: in memory, after a replay, and after trimming.
func (r *recreated) expect(want ...int64) {
	r.t.Helper()
	for round := range 3 {
		for i, position := range want {
			r.use(byte(i + 1))
			if got := r.fetch("g", at("t", 0)).Offset; got != position {
				r.t.Fatalf("round %d: id %d is at %d, want %d", round, i+1, got, position)
			}
		}
		if round == 1 {
			must.Succeed(r.t, r.Rewrite(r.t.Context(), slot.Of("g", slot.DefaultCount)))
		}
		r.stop()
		r.process = start(r.t, r.fs, r.options, everySlot()...)
	}
}

func (r *recreated) stage(o coordinator.CommitOffset) (commit func()) {
	producer := r.register("tx")
	r.begin("tx", "g", producer, partitionOf("t", 0))
	must.Succeed(r.t, r.stageAs("tx", "g", producer, o))
	return func() {
		must.Succeed(r.t, r.EndTransaction(r.t.Context(), "tx", producer, true))
		synctest.Wait()
	}
}

func TestEachTopicIDKeepsItsOffset(t *testing.T) {
	withRecreatedTopic(t, func(t *testing.T, r *recreated) {
		for id := range byte(10) {
			must.Succeed(t, r.commit("g", offsetIn(id+1, int64(id+1))))
		}
		must.Succeed(t, r.commit("g", offsetIn(3, 30)))
		r.expect(-1, 2, 30, 4, 5, 6, 7, 8, 9, 10)
		must.Succeed(t, r.DeleteTopic(t.Context(), "t", uuid.UUID{3}))
		must.Succeed(t, r.DeleteTopic(t.Context(), "", uuid.UUID{5}))
		r.use(7)
		must.Succeed(t, failureOf(r.DeleteOffsets(t.Context(), "g", []offset.Partition{at("t", 0)})))
		r.expect(-1, 2, -1, 4, -1, 6, -1, 8, 9, 10)
		must.Succeed(t, r.Delete(t.Context(), "g"))
		r.expect(-1, -1, -1, -1)
	})
}

func TestFetchOfARecreatedTopicWithAStaleCatalog(t *testing.T) {
	withRecreatedTopic(t, func(t *testing.T, r *recreated) {
		for id := range byte(3) {
			must.Succeed(t, r.commit("g", offsetIn(id+1, int64(id+1))))
		}
		r.use(2)
		// A single broker calls every topic gone, and relies on its catalog.
		for live, want := range map[byte]int64{0: 2, 1: 1, 2: 2, 3: 3} {
			if r.live = live; r.fetch("g", at("t", 0)).Offset != want {
				t.Errorf("with id %d the offset is not %d", live, want)
			}
		}
	})
}

func TestTransactionsOfARecreatedTopic(t *testing.T) {
	withRecreatedTopic(t, func(t *testing.T, r *recreated) {
		commit := r.stage(offsetIn(1, 10))
		must.Succeed(t, r.commit("g", offsetIn(2, 20)))
		r.use(2)
		stable, err := r.Fetch(t.Context(), "g", coordinator.FetchRequest{RequireStable: true})
		if err != nil || len(stable) != 1 || stable[0].Offset != 20 {
			t.Errorf("beside a deleted topic's staged offset: %+v, %v", stable, err)
		}
		commit()
		r.expect(10, 20)

		commit = r.stage(offsetIn(1, 11))
		must.Succeed(t, r.commit("g", offsetIn(1, 12)))
		must.Succeed(t, r.commit("g", offsetIn(2, 21)))
		commit()
		r.expect(12, 21)

		commit = r.stage(offsetIn(2, 22))
		must.Succeed(t, r.DeleteTopic(t.Context(), "t", uuid.UUID{1}))
		r.expect(-1, 21)
		commit()
		r.expect(-1, 22)
	})
}

func TestImportsOfARecreatedTopic(t *testing.T) {
	withRecreatedTopic(t, func(t *testing.T, r *recreated) {
		must.Succeed(t, r.commit("g", offsetIn(1, 10)))
		r.use(2)
		r.imports(1, 1, offsetIn(2, 20), imported(20))
		r.expect(10, 20)
		removal := []coordinator.GroupImport{{Group: "g", Removed: []coordinator.CommitOffset{offsetIn(2, 0)}}}
		must.Succeed(t, r.ImportOffsets(t.Context(), offset.Snapshot{Epoch: 2}, removal)[0].Err)
		r.expect(10, -1)
	})
}
