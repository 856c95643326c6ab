package active_test

import (
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
)

// createApplications gives 30 applications three topics each, and returns six partitions of broker 0.
func (f *fleet) createApplications() (busy []active.Key) {
	f.create(90, 1, "")
	for _, led := range f.nodes[0].Led[:6] {
		busy = append(busy, led.Key)
	}
	return busy
}

func (f *fleet) setWeight(weight int64, keys ...active.Key) {
	for _, key := range keys {
		f.weights[key] = weight
	}
}

func TestBusyPartitionsAreSpreadOnce(t *testing.T) {
	testtier.Change(t)
	for _, idle := range []time.Duration{0, 20 * time.Minute} {
		playFleet(t, "aaa", func(t *testing.T, f *fleet) {
			busy := f.createApplications()
			f.run(idle)
			f.setWeight(mib, busy...)
			if moves := f.run(4 * time.Minute); moves != 4 || f.load(1).Total != 2*mib || f.load(2).Total != 2*mib {
				t.Fatalf("%d moves have led to %+v and %+v", moves, f.load(1), f.load(2))
			}
			f.expectReason(f.load(1).Heaviest[0].Key, "broker 0 had more load than others")
			random := rand.New(rand.NewPCG(1, 1))
			for range time.Hour / active.LoadInterval {
				for _, key := range busy {
					f.setWeight(7*mib+random.Int64N(6*mib), key)
				}
				f.expectNoMoves(active.LoadInterval)
			}
			f.failOver()
			f.expectNoMoves(5 * time.Minute)
		})
	}
}

func TestFailoverAfterSheddingMovesOnlyTheDeadBrokersPartitions(t *testing.T) {
	for dead := range int32(3) {
		playFleet(t, "aaa", func(t *testing.T, f *fleet) {
			f.setWeight(mib, f.createApplications()...)
			f.expectAfter(4*time.Minute, 26, 32, 32)
			before := maps.Clone(f.leaders)
			f.kill(dead)
			f.failOver()
			f.run(time.Minute)
			for key, was := range before {
				if moved := f.leaders[key] != was; moved != (was.node == dead) {
					t.Errorf("broker %d has died, and %v went from %v to %v", dead, key, was, f.leaders[key])
				}
			}
		})
	}
}

func TestLoadThatMovesNothing(t *testing.T) {
	for name, change := range map[string]func(*fleet, []active.Key){
		"below the minimum":   func(f *fleet, busy []active.Key) { f.setWeight(mib/2, busy...) },
		"one giant partition": func(f *fleet, busy []active.Key) { clear(f.weights); f.setWeight(100*mib, busy[0]) },
		"a mute broker":       func(f *fleet, _ []active.Key) { f.nodes[2].mute = true },
		"turned off":          func(f *fleet, _ []active.Key) { f.minLoad = -1; f.failOver() },
		"pinned": func(f *fleet, busy []active.Key) {
			for _, key := range busy {
				f.pin(key, 0)
			}
		},
		"brokers keep changing": func(f *fleet, _ []active.Key) {
			for range 5 {
				f.start(3, "a").Standby = assignment.NoAddress
				f.expectNoMoves(90 * time.Second)
				f.kill(3)
			}
			f.nodes[2].mute = true
		},
	} {
		t.Run(name, func(t *testing.T) {
			playFleet(t, "aaa", func(_ *testing.T, f *fleet) {
				busy := f.createApplications()
				f.setWeight(mib, busy...)
				change(f, busy)
				f.expectNoMoves(5 * time.Minute)
			})
		})
	}
}

func TestLoadIsShedWithinTheRack(t *testing.T) {
	playFleet(t, "aba", func(_ *testing.T, f *fleet) {
		f.create(1, 9, "")
		f.setWeight(20*mib, f.nodes[0].Led[0].Key)
		f.setWeight(5*mib, f.nodes[0].Led[1].Key)
		f.setWeight(14*mib, f.nodes[1].Led[0].Key, f.nodes[2].Led[0].Key)
		f.expectAfter(4*time.Minute, 2, 3, 4)
	})
}

// The load keeps turning to other partitions of broker 0, which sheds them all.
func TestShedPartitionsOfABrokerAreBounded(t *testing.T) {
	playFleet(t, "aa", func(_ *testing.T, f *fleet) {
		f.create(1, 200, "")
		for round := range 12 {
			clear(f.weights)
			for _, led := range f.nodes[0].Led[:16] {
				f.setWeight(mib<<(2*round), led.Key)
			}
			f.run(4 * time.Minute)
		}
		f.expectAfter(0, 100-64, 100+64)
	})
}

// A plan takes time in proportion to the partitions, so the number of plans must not grow with them.
// The new broker takes over 500 partitions a second, and reports each at once.
func TestWorkForAJoiningBrokerIsLinear(t *testing.T) {
	testtier.Change(t)
	const brokers, small, large = 30, 5_000, 20_000
	join := func(partitions int) (generations int64, allocated uint64) {
		playFleet(t, strings.Repeat("a", brokers-1), func(t *testing.T, f *fleet) {
			f.create(partitions/50, 50, "")
			f.run(10 * time.Second)
			f.start(brokers-1, "a")
			f.run(4 * time.Second)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			first := f.assignments.Current().Generation
			f.step, f.takeovers, f.copied = 2*time.Millisecond, 1, 0
			moves := f.run(8 * time.Second)
			runtime.ReadMemStats(&after)
			generations, allocated = f.assignments.Current().Generation-first, after.TotalAlloc-before.TotalAlloc-f.copied
			t.Logf("%d partitions: %d moves, %d generations, %d KiB allocated", partitions, moves, generations, allocated>>10)
			if counts := f.counts(); slices.Max(counts)-slices.Min(counts) > 1 {
				t.Errorf("the brokers lead %v partitions", counts)
			}
			f.step = time.Second
			f.expectNoMoves(15 * time.Second)
		})
		return generations, allocated
	}
	fewGenerations, fewBytes := join(small)
	generations, bytes := join(large)
	// The test's own copies of the reports are left out, because both their number and their size grow
	// with the partitions. Quadratic work would exceed the limit by a factor of more than 2.
	if generations > fewGenerations*3/2 || bytes > fewBytes*(large/small)*3/2 {
		t.Error("the work grows faster than the partitions")
	}
}
