package broker_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestNewDirectoryUsesTheJournalUntilItStops(t *testing.T) {
	inBothModes(t, asNew, func(f *fixture) {
		f.produce(f.nodes[0])
		f.expectRaised()
		f.expectShown(5, f.nodes...)
		if s := f.stored(); len(s.journals) != 2*len(f.nodes) {
			f.t.Errorf("each broker needs a journal for topics and one for slots: %v", s.journals)
		}
		f.End()
		if s := f.stored(); s.bound+len(s.journals) > 0 {
			f.t.Errorf("a graceful stop has left %+v", s)
		}
	})
}

func TestJournalCanBeSwitchedOff(t *testing.T) {
	playCluster(t, 1, asSingleBroker, func(f *fixture) {
		f.produce(f.nodes[0])
		f.nodes[0].process.Kill()
		f.overrides = []string{"kaas.journal.enable=false"}
		next := f.startAgain(f.nodes[0])
		f.expectRecords(next, 1)
		time.Sleep(time.Minute)
		if s := f.stored(); s.bound+len(s.journals) > 0 || s.identity != 3 {
			f.t.Errorf("the volume has %+v", s)
		}
	})
}

func TestPlannedChangesCloseNoJournal(t *testing.T) {
	testtier.Change(t)
	inBothModes(t, asNew, func(f *fixture) {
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
		if !f.options.Single {
			expectSame("kept") // the next leader may be another broker, which cannot ask for a handover
		}
		f.restore(controller)
		expectSame("restored")
		f.expectRecords(controller, 1)
		topic, _ := controller.parts.Catalog.Snapshot().ByName("orders")
		must.Succeed(f.t, controller.parts.Cluster.Topics().DeleteTopics(f.t.Context(), []uuid.UUID{topic.ID})[0])
		expectSame("deleted")
	})
}

func TestSweeperRemovesTheJournalsOfADeadBroker(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		controller, others := f.roles()
		f.produce(controller)
		others[0].process.Kill()
		f.keep(controller) // before another broker has taken the dead broker's partitions
		time.Sleep(2 * time.Minute)
		if s := f.stored(); len(s.journals) != 4 || s.bound != cluster.DefaultSlots {
			f.t.Errorf("two brokers with a kept topic have %+v", s)
		}
		f.restore(controller)
		f.expectRecords(controller, 1)
	})
}

func TestSweeperKeepsTheJournalOfADirectoryThatIsMissing(t *testing.T) {
	playCluster(t, 1, asSingleBroker, func(f *fixture) {
		n := f.nodes[0]
		f.produce(n)
		topic, _ := n.parts.Catalog.Snapshot().ByName("orders")
		n.process.Kill()
		dir, err := f.Volume(testcluster.Data).Direct.OpenDir("orders")
		must.Succeed(f.t, err)
		defer dir.Close()
		must.Succeed(f.t, dir.Rename(topic.ID.String(), "aside"))
		n = f.startAgain(n)
		time.Sleep(2 * time.Minute)
		n.process.Kill()
		must.Succeed(f.t, dir.Rename("aside", topic.ID.String()))
		f.expectRecords(f.startAgain(n), 1)
	})
}

func TestCrashLoopLeavesFewJournals(t *testing.T) {
	playCluster(t, 1, asSingleBroker, func(f *fixture) {
		const kills = 12
		n := f.nodes[0]
		for range kills {
			f.produce(n)
			n.process.Kill()
			n = f.startAgain(n)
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
	playCluster(t, 3, nil, func(f *fixture) {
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
