package interleaving

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
)

func TestTiering(t *testing.T) {
	tier, pause := Tier(storage.RemoteConfig{Enabled: true}), Tier(storage.RemoteConfig{Enabled: true, CopyDisabled: true})
	disable := Tier(storage.RemoteConfig{DeleteOnDisable: true})
	for name, c := range map[string]struct{ old, successor []Step }{
		"takeover":  {[]Step{tier, Append(0), tier, tier}, []Step{Take(), tier, Append(1), tier}},
		"retries":   {[]Step{tier, tier, Append(0), tier, pause, tier, Append(0), tier, tier}, nil},
		"deletion":  {[]Step{tier, Append(0), tier, DeleteRecords(1), tier}, []Step{Take(), tier, disable, Append(0), tier}},
		"disabling": {[]Step{tier, disable, Append(0), tier}, []Step{Take(), tier}},
		"move":      {[]Step{tier, Transact(1), Append(0), tier, Move()}, []Step{Take(), Transact(1), tier}},
	} {
		t.Run(name, func(t *testing.T) {
			seeds := uint64(20)
			if testtier.Short() {
				seeds = 6
			}
			if testtier.Long() {
				seeds = 200
			}
			for seed := range number(t, "KAAS_SEEDS", seeds) {
				synctest.Test(t, func(t *testing.T) {
					random, plan := rand.New(rand.NewPCG(seed, 0)), twoOwners()
					plan.Prelude = []Step{Take(), Transact(0), Append(0), Transact(0), tier, Append(0)}
					plan.Owners[0].Steps, plan.Owners[1].Steps, plan.Config.RetentionAge = c.old, c.successor, -1
					plan.Lazy = seed%2 == 1
					plan.Store = func() bool { return random.IntN(3) == 0 }
					if out := run([]Plan{plan, delayed(plan), withCrash(plan)}[seed%3], randomChooser(random)); out.verdict != nil {
						t.Fatalf("seed %d: %v", seed, out)
					}
				})
			}
		})
	}
}
