package journaled

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

func environment(t *testing.T, name string, otherwise int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// Random programs, schedules and faults. KAAS_SEEDS says how many, and KAAS_SEED runs one.
func TestRandomSchedules(t *testing.T) {
	t.Parallel()
	seeds := 200
	switch {
	case testtier.Long():
		seeds = 1000
	case testtier.Short():
		seeds = 30
	}
	first := environment(t, "KAAS_FIRST_SEED", 1)
	seeds = environment(t, "KAAS_SEEDS", seeds)
	if only := environment(t, "KAAS_SEED", 0); only > 0 {
		first, seeds = only, 1
	}
	var total counts
	for seed := first; seed < first+seeds && !t.Failed(); seed++ {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		s := randomSetup(r)
		s.lazy = seed%2 == 1
		s.options.Journal.BufferBytes = bufferBudgets[seed%len(bufferBudgets)]
		total.add(play(t, fmt.Sprintf("KAAS_SEED=%d", seed), s, func(w *world) { randomScenario(w, r) }))
	}
	t.Logf("%d seeds: %+v", seeds, total)
	if least := min(total.journalWrites, total.trims, total.replays, total.sweeps, total.moves, total.deletions, total.overlaps); seeds >= 200 && least == 0 {
		t.Errorf("the seeds miss a part of the engine: %+v", total)
	}
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func randomSetup(r *rand.Rand) setup {
	s := defaultSetup()
	journal := &s.options.Journal
	journal.Always = r.IntN(8) > 0
	journal.FileBytes = oneOf[int64](r, 1, 400, 1000)
	journal.MaxBytes = oneOf[int64](r, 1000, 2000, 0)
	journal.MaxGroupBytes = 300
	s.options.CommitInterval = oneOf(r, 0, 0, 0, 20*time.Millisecond)
	s.options.IdleAfter = oneOf(r, time.Second, time.Hour)
	s.options.CheckpointAfter = oneOf(r, 0, time.Hour)
	s.options.MaxOpenPartitions = r.IntN(partitions)
	s.options.IODeadline = oneOf(r, 0, 0, 0, 2*time.Second)
	s.slots = oneOf(r, 0, 0, 1, 2)
	s.checkTakes = oneOf(r, 0, remoteCheck, remoteCheck)
	for i := range s.configs {
		s.configs[i].SegmentBytes = oneOf[int64](r, 250, 600, 1<<20, 1<<20)
		s.configs[i].FlushMessages = oneOf[int64](r, 1, 1, 1, 1, 1, 1, 3, 100)
	}
	s.policy = func() fileserver.Policy {
		// A server asks its policy under its own lock, so each has its own source.
		own := rand.New(rand.NewPCG(r.Uint64(), 2))
		chance := func(shares ...float64) func() bool {
			share := oneOf(own, shares...)
			return func() bool { return own.Float64() < share }
		}
		policy := fileserver.Policy{Stale: chance(0, 0.5, 1), Delay: chance(0, 0.5, 1, 1, 1), Attributes: chance(0, 1), KeepUnsynced: true}
		if own.IntN(2) == 0 {
			policy.OldSize, policy.OldPage = chance(0, 0.3), chance(0, 0.3, 1)
		}
		return policy
	}
	return s
}

func randomScenario(w *world, r *rand.Rand) {
	deletes := r.IntN(6) == 0
	owner := w.broker("a")
	w.do(owner, slices.Concat(each(take), each(produce))...)
	rivals := []*broker{w.broker("b"), w.broker("c"), w.broker("d")}[:1+r.IntN(3)]
	// The rivals start close together, at a random point of the owner's program.
	program := randomSteps(r, 20+r.IntN(40), 80, deletes)
	first := r.IntN(len(program))
	for _, rival := range rivals {
		number := r.IntN(partitions)
		steps := append([]step{take(number), produce(number)}, randomSteps(r, r.IntN(15), 20, deletes)...)
		program = slices.Insert(program, first+r.IntN(min(10, len(program)-first)), step{"start " + rival.name, func(*broker) error {
			rival.start(steps...)
			return nil
		}})
	}
	owner.start(program...)
	w.choose = byPriority(r)
	rarity := oneOf(r, 50, 150, 500)
	w.inject = func(c *call) error {
		if r.IntN(60) == 0 {
			w.notef("a second passes")
			time.Sleep(time.Second + time.Millisecond)
		}
		if c.step == "" && r.IntN(rarity) == 0 {
			return randomFault(w, r, c)
		}
		return nil
	}
	w.drain()
}

// randomSteps disrupts a leadership or the journal in four of every period steps. It moves only the
// first partition and deletes only the last: finding a deleted partition's copies is the broker's job.
func randomSteps(r *rand.Rand, count, period int, deletes bool) (steps []step) {
	for range count {
		number := r.IntN(partitions)
		var s step
		switch kind := r.IntN(period); {
		case kind == 0:
			s = take(number)
		case kind == 1:
			s = oneOf(r, sweep(), sweepClosed(), move(0), enableJournal())
		case kind == 2 && deletes:
			s = destroy(partitions - 1)
		case kind < 4:
			s = oneOf(r, take(number), handOver(number), unbind(number), abandon(number), claimInVain(number), disableJournal())
		case r.IntN(4) == 0:
			s = oneOf(r, endTransaction(number, r.IntN(2) == 0), confirm(number), consume(number), idle(), idle(),
				deleteRecords(number, int64(r.IntN(8))))
		default:
			s = oneOf(r, produce, produce, produce, produceBurst, produceAcks0, produceAcks0, produceSynced, produceLarge, produceInTransaction)(number)
		}
		if r.IntN(3) == 0 {
			s = async(s)
		}
		steps = append(steps, s)
	}
	return steps
}

// byPriority runs the calls of the highest priority, and now and then draws new priorities. A low
// priority freezes a broker, or only its calls in one directory.
func byPriority(r *rand.Rand) func([]*call) *call {
	priorities := map[string]float64{}
	perDirectory, period := r.IntN(2) == 0, oneOf(r, 1, 10, 40, 100)
	priority := func(c *call) float64 {
		key := c.broker.name
		switch {
		case perDirectory && c.inJournal():
			key += " journal"
		case perDirectory:
			key += c.op.Path
		}
		if _, drawn := priorities[key]; !drawn {
			priorities[key] = r.Float64()
		}
		return priorities[key]
	}
	return func(calls []*call) *call {
		if r.IntN(period) == 0 {
			clear(priorities)
		}
		best := calls[r.IntN(len(calls))]
		for _, c := range calls {
			if priority(c) > priority(best) {
				best = c
			}
		}
		return best
	}
}

func randomFault(w *world, r *rand.Rand, c *call) error {
	share := oneOf(r, 0, 0.5, 0.9)
	some := func(fileserver.Change) bool { return r.Float64() < share }
	b := oneOf(r, w.brokers...)
	switch r.IntN(9) {
	case 0, 1:
		w.crash(some)
	case 2:
		b.powerOff(some)
	case 3:
		b.failWriteBack(func(change fileserver.Change) bool { return !some(change) })
	case 4:
		b.change(func() { b.full = !b.full })
	case 5:
		b.change(func() { b.free = oneOf[int64](r, 0, 1, 257<<10) })
	case 6:
		return vfs.ErrShortWrite{N: r.Int64N(c.op.Size + 1), Err: syscall.EIO}
	case 7:
		return syscall.EIO
	default:
		w.crash(some)
		c.broker.powerOff(some)
	}
	return nil
}
