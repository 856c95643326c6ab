package interleaving

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
)

// snapshotting has three batches in two segments, the last of which is large enough to be sealed.
func snapshotting(name string, old, taker []Step) Plan {
	p := twoOwners()
	p.Name, p.Config.SegmentBytes = name, 190
	p.Prelude = []Step{Take(), Append(0), Append(0), Append(0)}
	p.Owners[0].Steps, p.Owners[1].Steps = old, taker
	return p
}

func snapshotPrograms() []Plan {
	takeover := snapshotting("takeover", []Step{Snapshot(), Append(0)}, []Step{Take(), Append(0)})
	copied := snapshotting("copy", []Step{Snapshot(), Append(0), Transact(0), Transact(0)}, []Step{Take()})
	copied.Config.SegmentBytes = 2000
	copied.Prelude = []Step{Take(), Transact(0), Transact(0), Append(0), Transact(0)}
	compaction := snapshotting("compaction", []Step{Snapshot(), Append(0), Append(0), Append(0), Compact()}, nil)
	compaction.Config.Compact = true
	deletion := snapshotting("deletion", []Step{Snapshot(), DeleteRecords(1)}, []Step{Take(), DeleteRecords(0)})
	deletion.Removals = true
	// No call but the last check of the claim tells this leader that it was replaced.
	empty := snapshotting("empty log", []Step{Snapshot()}, []Step{Take(), Append(0)})
	empty.Prelude = []Step{Take()}
	return []Plan{
		takeover, withCrash(takeover), delayed(takeover), copied, withCrash(copied), compaction, deletion, empty,
		snapshotting("handover", []Step{Send(0), Snapshot(), Handover()}, []Step{Take()}),
		snapshotting("replaced leader", []Step{Snapshot()}, []Step{Take(), Append(0), Snapshot()}),
		snapshotting("two snapshots", []Step{Snapshot(), Append(0), Snapshot(), DeleteRecords(0)}, nil),
	}
}

func TestSnapshotPrograms(t *testing.T) {
	for _, plan := range snapshotPrograms() {
		t.Run(plan.Name, func(t *testing.T) {
			t.Parallel()
			most := uint64(100)
			if testtier.Short() {
				most = 15
			}
			if testtier.Long() {
				most = 10_000
			}
			found, runs, complete := explore(t, plan, 1+int(number(t, "KAAS_SWITCHES", 0)), int(number(t, "KAAS_RUNS", most)))
			if found != nil {
				t.Fatal(found)
			}
			t.Logf("%d runs, complete: %t", runs, complete)
		})
	}
}

// The programs of TestRandomSchedules with snapshots at random steps, and the short ones above.
func TestSnapshotSchedules(t *testing.T) {
	seeds, restored, first := uint64(200), 0, number(t, "KAAS_SEED", 1)
	if testtier.Short() {
		seeds = 60
	}
	if testtier.Long() {
		seeds = 3000
	}
	seeds = number(t, "KAAS_SEEDS", seeds)
	for seed := first; seed < first+seeds; seed++ {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 5))
			plan, choose := randomPlan(seed)
			for i := range plan.Owners {
				steps := &plan.Owners[i].Steps
				for range 1 + random.IntN(2) {
					*steps = slices.Insert(*steps, random.IntN(len(*steps)+1), Snapshot())
				}
			}
			if programs := snapshotPrograms(); seed%2 == 0 {
				plan = programs[random.IntN(len(programs))]
			}
			out := run(plan, choose)
			if out.verdict != nil {
				t.Fatalf("KAAS_SEED=%d: %v", seed, out)
			}
			restored += out.restored
		})
	}
	if t.Logf("%d snapshots restored", restored); uint64(restored) < seeds/4 {
		t.Errorf("only %d snapshots of %d runs succeed", restored, seeds)
	}
}
