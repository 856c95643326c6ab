package broker

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestNewDirectoryUsesTheJournalUntilItStops(t *testing.T) {
	inBothModes(t, asNew, func(f *faulty) {
		f.produce(f.nodes[0])
		f.expectRaised()
		f.expectShown(5, f.nodes...)
		if s := f.stored(); len(s.journals) != 2*len(f.nodes) {
			f.t.Errorf("each broker needs a journal for topics and one for slots: %v", s.journals)
		}
		f.end()
		if s := f.stored(); s.bound+len(s.journals) > 0 {
			f.t.Errorf("a graceful stop has left %+v", s)
		}
	})
}

func TestJournalCanBeSwitchedOff(t *testing.T) {
	playFaulty(t, 1, asSingleBroker, func(f *faulty) {
		f.produce(f.nodes[0])
		f.kill(f.nodes[0])
		f.overrides = []string{"kaas.journal.enable=false"}
		next := f.start()
		f.expectRecords(next, 1)
		time.Sleep(time.Minute)
		if s := f.stored(); s.bound+len(s.journals) > 0 || s.identity != 3 {
			f.t.Errorf("the volume has %+v", s)
		}
	})
}

func TestPlannedChangesCloseNoJournal(t *testing.T) {
	testtier.Change(t)
	inBothModes(t, asNew, func(f *faulty) {
		controller := f.activeController()
		f.produce(controller)
		before := f.stored().journals
		expectSame := func(after string) {
			time.Sleep(time.Minute)
			if now := f.stored().journals; !slices.Equal(now, before) {
				f.t.Errorf("after the topic was %s: journals %v, before %v", after, now, before)
			}
		}
		// Slow brokers are still unbinding when the next step begins.
		f.disturb(func(vfs.Op) error { time.Sleep(10 * time.Millisecond); return nil }, f.nodes[len(f.nodes)-1])
		f.keep(controller)
		if !f.single {
			expectSame("kept") // the next leader may be another broker, which cannot ask for a handover
		}
		f.restore(controller)
		expectSame("restored")
		f.expectRecords(controller, 1)
		topic, _ := controller.catalog.Snapshot().ByName("orders")
		must.Succeed(f.t, controller.cluster.Topics().DeleteTopics(f.t.Context(), []uuid.UUID{topic.ID})[0])
		expectSame("deleted")
	})
}

func TestSweeperRemovesTheJournalsOfADeadBroker(t *testing.T) {
	testtier.Change(t)
	playFaulty(t, 3, nil, func(f *faulty) {
		controller, others := f.roles()
		f.produce(controller)
		f.kill(others[0])
		f.keep(controller) // before another broker has taken the dead broker's partitions
		time.Sleep(2 * time.Minute)
		if s := f.stored(); len(s.journals) != 4 || s.bound != cluster.DefaultSlots {
			f.t.Errorf("two brokers with a kept topic have %+v", s)
		}
		f.restore(controller)
		f.expectRecords(controller, 1)
	})
}

func TestCrashLoopLeavesFewJournals(t *testing.T) {
	playFaulty(t, 1, asSingleBroker, func(f *faulty) {
		const kills = 12
		n := f.nodes[0]
		for range kills {
			f.produce(n)
			f.kill(n)
			n = f.startAs(0)
			time.Sleep(time.Second)
			if journals := f.stored().journals; len(journals) > 12 {
				f.t.Fatalf("journals: %v", journals)
			}
		}
		f.expectRecords(n, kills)
	})
}

func TestIdleClusterMakesFewFileCalls(t *testing.T) {
	testtier.Change(t)
	playFaulty(t, 3, nil, func(f *faulty) {
		must.Succeed(f.t, f.nodes[0].CreateTopic(f.t.Context(), "idle", 100, nil))
		time.Sleep(20 * time.Second)
		var calls atomic.Int64
		f.disturb(func(op vfs.Op) error {
			if !op.After && op.Kind < vfs.OpCloseDir {
				calls.Add(1)
			}
			return nil
		}, f.nodes...)
		time.Sleep(time.Minute)
		if perSecond := calls.Load() / 60; perSecond >= 60 {
			f.t.Errorf("%d file calls a second", perSecond)
		}
	})
}
