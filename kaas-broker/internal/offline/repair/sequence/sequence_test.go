package sequence

import (
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
)

func TestSequences(t *testing.T) {
	count := 300
	if testtier.Short() {
		count = 30
	}
	if n, err := strconv.Atoi(os.Getenv("KAAS_SEEDS")); err == nil {
		count = n
	}
	// These seeds have found rare faults.
	seeds := slices.DeleteFunc([]int{167, 595, 2929, 3108, 4673}, func(seed int) bool { return seed < count })
	for seed := range count {
		seeds = append(seeds, seed)
	}
	if n, err := strconv.Atoi(os.Getenv("KAAS_SEED")); err == nil {
		seeds = []int{n}
	}
	for _, seed := range seeds {
		t.Run("KAAS_SEED="+strconv.Itoa(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { play(t, rand.New(rand.NewPCG(uint64(seed), 0))) })
		})
	}
}

func play(t *testing.T, random *rand.Rand) {
	k := []kind{{}, {compacted: true}, {tiered: true}, {tiered: true}}[random.IntN(4)]
	k.mirror = random.IntN(5) == 0
	t.Logf("%+v", k)
	w := newWorld(t, random, k, 100+random.Int64N(400))
	w.history(10 + random.IntN(40))
	for range 1 + random.IntN(3) {
		switch interrupted := w.oneIn(3); {
		case k.tiered && w.oneIn(2):
			modes := [][]repair.RemoteMode{
				{repair.Recover}, {repair.Adopt}, {repair.Adopt, repair.Recover}, {repair.Release, repair.Recover}, {repair.Recover, repair.Recover},
			}
			w.restore(interrupted, modes[random.IntN(len(modes))]...)
		case !k.tiered && w.oneIn(6):
			w.restore(interrupted, "")
		default:
			w.damage()
			w.repairPartition(interrupted)
		}
		w.check()
		w.requireSound()
		w.history(random.IntN(25))
		w.check()
	}
	w.finish()
}

// finish commits what is open, which would also commit a transaction that has lost its abort marker.
func (w *world) finish() {
	for id := range int64(len(w.producers)) {
		w.produce(id, 1)
		w.end(id, true)
	}
	if bounds := w.log.Offsets(); bounds.LastStable != bounds.LogEnd {
		w.Fatalf("a transaction hangs: %+v", bounds)
	}
	w.check()
	if w.maintain(); w.config.Remote.Enabled {
		w.tier(w.config)
	}
	w.check()
	w.requireSound()
}
