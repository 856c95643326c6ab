package journaled

import (
	"fmt"
	"maps"
	"slices"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// traffic commits to every partition at once, so that they share journal writes.
func traffic() []step {
	return []step{async(produce(0)), async(produceAcks0(1)), produceInTransaction(2), produce(1), endTransaction(2, false), produce(0)}
}

// overlapScenario is the one in which claim checks take time.
const overlapScenario = "overlap commits"

// scenarios begin with broker a leading every partition, with records that only its journal holds
// durably.
var scenarios = map[string]func(w *world, a *broker){
	"commit and trim": func(w *world, a *broker) {
		w.do(a, slices.Concat(traffic(), []step{produceLarge(0), produceInTransaction(2), deleteRecords(1, 1)}, traffic())...)
		w.tick(2)
		w.do(a, traffic()...)
	},
	"take over and rebind": func(w *world, a *broker) {
		w.do(w.broker("b"), take(0), produce(0))
		w.do(a, traffic()...)
		w.tick(2)
		w.do(a, append(traffic(), sweepClosed())...)
	},
	"sweep a dead broker's journal": func(w *world, a *broker) {
		a.powerOff(nothing)
		w.do(w.broker("b"), sweep(), take(0), take(1), sweep(), take(2), sweep())
	},
	"hand over and disable": func(w *world, a *broker) {
		w.do(a, handOver(0), produce(1), unbind(1), produce(1), produce(2), disableJournal(), produce(2), enableJournal())
		w.tick(1)
		w.do(a, produce(2))
	},
	overlapScenario: func(w *world, a *broker) {
		w.do(a, unbind(1))
		for range 2 {
			checks := w.hold(calls(a, vfs.OpCheck, ""))
			for _, s := range []step{produce(0), produce(1), produce(0), produce(1), produce(2), produce(0)} {
				w.do(a, s)
			}
			w.resume(checks)
		}
	},
	"move": func(w *world, a *broker) {
		w.do(a, async(produce(0)), move(0), take(0), produce(0), produce(1), sweepClosed())
	},
	"delete": func(w *world, a *broker) {
		w.do(w.broker("b"), destroy(2))
		w.do(a, produce(2), produce(0))
	},
}

// faults strike before a call, and return the error that the call gets.
var faults = map[string]func(w *world, c *call) error{
	"server crash": func(w *world, _ *call) error {
		w.crash(nothing)
		return nil
	},
	"blackout": func(w *world, _ *call) error {
		w.blackout(nothing)
		return nil
	},
	"blackout that keeps names": func(w *world, _ *call) error {
		w.blackout(fileserver.Change.Entry)
		return nil
	},
	"blackout that tears writes": func(w *world, _ *call) error {
		keep := false
		w.blackout(func(c fileserver.Change) bool {
			keep = !keep
			return keep || c.Entry()
		})
		return nil
	},
	"failed write-back": func(_ *world, c *call) error {
		c.broker.failWriteBack(everything)
		return nil
	},
	"I/O error": func(_ *world, c *call) error { return vfs.ErrShortWrite{N: c.op.Size / 2, Err: syscall.EIO} },
	"full volume": func(_ *world, c *call) error {
		c.broker.change(func() { c.broker.full = true })
		return nil
	},
	"frozen while a rival takes over and sweeps": func(w *world, c *call) error {
		frozen := w.hold(func(other *call) bool { return other.broker == c.broker })
		defer w.release(frozen)
		w.do(w.broker("rival"), slices.Concat(each(take), each(produce), []step{sweep()})...)
		return nil
	},
	"frozen while a rival sweeps": func(w *world, c *call) error {
		frozen := w.hold(func(other *call) bool { return other.broker == c.broker })
		defer w.release(frozen)
		w.do(w.broker("rival"), sweep())
		return nil
	},
	"delayed while the owner rolls and trims": func(w *world, _ *call) error {
		w.do(w.brokers[0], slices.Concat(traffic(), traffic())...)
		w.tick(1)
		w.do(w.brokers[0], traffic()...)
		return nil
	},
}

// Each fault strikes before each file call of each scenario, with each buffer budget. Without
// TIER=nightly it strikes before a sample of the calls, with one of the budgets.
func TestFaultAtEveryCall(t *testing.T) {
	testtier.Change(t)
	stride := 13
	switch {
	case testtier.Long():
		stride = 1
	case testtier.Short():
		stride = 101
	}
	for j, scenario := range slices.Sorted(maps.Keys(scenarios)) {
		t.Run(scenario, func(t *testing.T) {
			t.Parallel()
			for i, fault := range slices.Sorted(maps.Keys(faults)) {
				t.Run(fault, func(t *testing.T) {
					budgets := bufferBudgets[:]
					if !testtier.Long() {
						budgets = budgets[(i+j)%len(budgets):][:1]
					}
					for _, buffer := range budgets {
						at := i * 17 % stride
						for !t.Failed() && strike(t, scenario, faults[fault], buffer, at) {
							at += stride
						}
					}
				})
			}
		})
	}
}

// strike reports whether the scenario has a call with that number.
func strike(t *testing.T, scenario string, fault func(*world, *call) error, buffer int64, at int) (struck bool) {
	t.Helper()
	s := defaultSetup()
	s.options.Journal.MaxBytes, s.options.Journal.MaxGroupBytes = 2000, 300
	s.options.Journal.BufferBytes = buffer
	if scenario == overlapScenario {
		s.checkTakes, s.options.Journal.FileBytes = remoteCheck, 1000
	}
	s.policy = func() fileserver.Policy {
		always := func() bool { return true }
		return fileserver.Policy{Delay: always, Stale: always, Attributes: always, KeepUnsynced: true}
	}
	reached := play(t, fmt.Sprintf("buffer %d, call %d", buffer, at), s, func(w *world) {
		a := w.broker("a")
		w.do(a, slices.Concat(each(take), traffic())...)
		calls := 0
		w.inject = func(c *call) error {
			if c.step != "" {
				return nil
			}
			if calls++; calls-1 != at {
				return nil
			}
			struck = true
			return fault(w, c)
		}
		scenarios[scenario](w, a)
	})
	if reached.journalWrites == 0 {
		t.Error("nothing was journaled")
	}
	if scenario == overlapScenario && !struck && reached.overlaps == 0 {
		t.Error("no commits have overlapped")
	}
	return struck
}
