package interleaving

import (
	"math"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
)

// sourceStart lies inside of a batch of mirrorSource.
const sourceStart = 11

// mirrorSource has gaps, and the ids and sequences of the local producers. The marker of its first
// transaction is not in it, as if it had been deleted before it was fetched.
func mirrorSource(t *testing.T) (log []batch.Batch) {
	for epoch, c := range []struct {
		offset, producer int64
		records          int
		transactional    bool
	}{{0, 1, 1, true}, {4, 2, 1, false}, {10, -1, 2, false}, {14, 7, 1, true}} {
		builder := batch.NewBuilder()
		builder.BaseOffset, builder.LeaderEpoch, builder.Transactional = c.offset, int32(epoch), c.transactional
		builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = c.producer, 0, 0
		for range c.records {
			builder.Add(1000, nil, []byte("source"))
		}
		b, err := builder.Build()
		if err != nil {
			t.Fatal(err)
		}
		log = append(log, b)
	}
	return log
}

// Each program runs under a sample of seeded schedules. TIER=nightly adds more of them, and every
// schedule with one switch, or KAAS_SWITCHES more.
func TestMirror(t *testing.T) {
	for name, c := range map[string]struct{ prelude, old, successor []Step }{
		"gaps":      {[]Step{Take(), Fetch()}, []Step{Fetch(), Append(Plain), Fetch()}, []Step{Take(), Fetch(), Handover()}},
		"log start": {[]Step{Take(), Fetch(), Fetch()}, []Step{FollowStart(sourceStart)}, []Step{Take(), FollowStart(sourceStart)}},
		"promotion": {[]Step{Take(), Fetch(), Fetch()}, []Step{Promote(), Append(1)}, []Step{Take(), Fetch(), Append(0)}},
		"stale":     {[]Step{Take(), Fetch(), Fetch(), FollowStart(sourceStart)}, []Step{Fetch()}, []Step{Take(), Promote(), Fetch(), Append(1)}},
	} {
		t.Run(name, func(t *testing.T) {
			plan := withCrash(twoOwners())
			plan.Source, plan.Prelude, plan.Owners[0].Steps, plan.Owners[1].Steps = mirrorSource(t), c.prelude, c.old, c.successor
			seeds := uint64(40)
			if testtier.Short() {
				seeds = 8
			}
			if testtier.Long() {
				seeds = 200
				if found, _, _ := explore(t, plan, 1+int(number(t, "KAAS_SWITCHES", 0)), math.MaxInt32); found != nil {
					t.Fatal(found)
				}
			}
			for seed := range seeds {
				synctest.Test(t, func(t *testing.T) {
					plan := []Plan{plan, delayed(plan)}[seed%2]
					if out := run(plan, randomChooser(rand.New(rand.NewPCG(seed, 0)))); out.verdict != nil {
						t.Fatalf("seed %d: %v", seed, out)
					}
				})
			}
		})
	}
}
