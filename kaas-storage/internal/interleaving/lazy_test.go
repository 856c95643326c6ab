package interleaving

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
)

// lazily has an old leader whose last record is below its recovery point, a lazy successor, and a
// third owner, which may come before or after that successor's manifest.
func lazily(name string, old, successor []Step) Plan {
	return Plan{
		Name:    name,
		Prelude: []Step{Take(), Append(0), Append(0), Append(0), DeleteRecords(2)},
		Owners:  []OwnerPlan{{"old", "1", old}, {"successor", "2", successor}, {"third", "3", []Step{Take(), Append(1)}}},
		Config:  smallSegments(), Options: quiet(), Lazy: true,
	}
}

func lazyPrograms() []Plan {
	appends := lazily("appends", []Step{Append(0), Append(0)}, []Step{Take(), Append(0)})
	deletion := lazily("deletion", []Step{DeleteRecords(1)}, []Step{Take(), DeleteRecords(0)})
	compaction := lazily("compaction", []Step{Compact()}, []Step{Take(), Compact()})
	compaction.Config.Compact = true
	compaction.Prelude = []Step{Take(), Append(0), Append(0), Append(0), Append(0), Append(0), DeleteRecords(4)}
	whole := lazily("untrimmed log", []Step{Append(0)}, []Step{Take(), Append(0)})
	whole.Prelude = []Step{Take(), Append(0), Handover(), Take()}
	return []Plan{
		appends, deletion, compaction, whole,
		lazily("reads", []Step{Append(0), DeleteRecords(1)}, []Step{Take()}),
		lazily("transactions", []Step{Transact(0), Transact(0)}, []Step{Take(), Transact(0), Transact(0)}),
		lazily("handover", []Step{Append(0)}, []Step{Take(), Handover()}),
		lazily("snapshot", []Step{Append(0)}, []Step{Take(), Snapshot(), Append(0)}),
		lazily("move", []Step{Move()}, []Step{Take(), Move()}),
	}
}

// Each program under random schedules, and with TIER=nightly under all that leave an owner once.
func TestLazyTakeovers(t *testing.T) {
	for _, plan := range lazyPrograms() {
		t.Run(plan.Name, func(t *testing.T) {
			t.Parallel()
			seeds := uint64(15)
			if testtier.Long() {
				seeds = 1500
				if found, _, _ := explore(t, plan, 1, int(number(t, "KAAS_RUNS", 10_000))); found != nil {
					t.Fatal(found)
				}
			}
			for seed := range number(t, "KAAS_SEEDS", seeds) {
				synctest.Test(t, func(t *testing.T) {
					variant := []Plan{plan, delayed(plan), withCrash(plan)}[seed%3]
					if out := run(variant, randomChooser(rand.New(rand.NewPCG(seed, 6)))); out.verdict != nil {
						t.Fatalf("seed %d: %v", seed, out)
					}
				})
			}
		})
	}
}
