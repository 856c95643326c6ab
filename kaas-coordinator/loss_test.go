package coordinator_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// lose stops the process, damages the last batch with a text in the slot of id, and repairs the slot.
func (p *process) lose(id, text string) {
	p.t.Helper()
	time.Sleep(3 * time.Minute) // for a checkpoint
	p.stop()
	dir, err := p.fs.OpenDir("__coordinator/" + slot.DirName(slot.Of(id, slot.DefaultCount)))
	must.Succeed(p.t, err)
	entries, err := dir.List()
	must.Succeed(p.t, err)
	name := entries[slices.IndexFunc(entries, func(e vfs.Entry) bool { return strings.HasSuffix(e.Name, ".log") })].Name
	content, err := vfs.ReadFile(dir, name, 64<<20)
	must.Succeed(p.t, err)
	file, err := dir.OpenWrite(name)
	must.Succeed(p.t, err)
	_, err = file.WriteAt([]byte("!"), int64(bytes.LastIndex(content, []byte(text))))
	must.Succeed(p.t, err)
	must.Succeed(p.t, file.Close())
	engine, err := storage.NewEngine(storage.Options{})
	must.Succeed(p.t, err)
	defer engine.Close()
	repaired, err := engine.Take(p.t.Context(), dir, storage.TakeOptions{Config: slot.Config(), Repair: true})
	must.Succeed(p.t, err)
	if len(repaired.Repaired().Lost) != 1 {
		p.t.Fatalf("%+v", repaired.Repaired())
	}
}

func (p *process) registerForLong(id string) coordinator.Producer {
	r := newProducerInit()
	r.Timeout = 10 * time.Minute
	producer, err := p.InitProducerID(p.t.Context(), id, r)
	must.Succeed(p.t, err)
	return producer
}

// stable is the committed offset of group g, which no transaction may hold back.
func (p *process) stable() int64 {
	p.t.Helper()
	fetched, err := p.Fetch(p.t.Context(), "g", coordinator.FetchRequest{Partitions: []offset.Partition{at("in", 0)}, RequireStable: true})
	must.Succeed(p.t, err)
	must.Succeed(p.t, fetched[0].Err)
	return fetched[0].Offset
}

func TestAProducerWhoseStateWentBackIsRetired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, parts := transactional()
		p, in := start(t, prepared(t), o, everySlot()...), partitionOf("t", 0)
		old := p.registerForLong("tx")
		p.begin("tx", "g", old, in)
		must.Succeed(t, p.stageAs("tx", "g", old, commitOf("in", 0, 5)))
		p.lose("tx", `"groups"`)

		p = start(t, p.fs, o, everySlot()...)
		time.Sleep(time.Second)
		wants(t, p.EndTransaction(t.Context(), "tx", old, true), coordinator.ErrProducerFenced)
		fresh := p.register("tx")
		if fresh.ID == old.ID || parts.outcomes(in) != "A" || p.stable() != -1 {
			t.Errorf("%+v became %+v, markers %s", old, fresh, parts.outcomes(in))
		}

		p.stop()
		p = start(t, p.fs, o, everySlot()...)
		p.begin("tx", "", fresh, in) // the gap is still there, and concerns only what precedes it
	})
}

func TestADecisionBeforeAGapStands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, parts := transactional()
		p, in := start(t, prepared(t), o, everySlot()...), partitionOf("t", 0)
		old := p.registerForLong("tx")
		p.begin("tx", "", old, in)
		parts.setBefore(isUnreachable)
		must.Succeed(t, p.EndTransaction(t.Context(), "tx", old, true))
		must.Succeed(t, p.commit("tx", commitOf("lost", 0, 1)))
		p.lose("tx", "lost")

		parts.setBefore(nil)
		p = start(t, p.fs, o, everySlot()...)
		if fresh := p.register("tx"); fresh.ID == old.ID || parts.outcomes(in) != "C" {
			t.Errorf("%+v became %+v, markers %s", old, fresh, parts.outcomes(in))
		}
	})
}

func TestStagedOffsetsWhoseAbortIsLostAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := transactional()
		p := start(t, prepared(t), o, everySlot()...)
		must.Succeed(t, p.commit("g", commitOf("in", 0, 1)))
		producer := p.register("tx")
		p.begin("tx", "g", producer, partitionOf("t", 0))
		must.Succeed(t, p.stageAs("tx", "g", producer, commitOf("in", 0, 5)))
		must.Succeed(t, p.EndTransaction(t.Context(), "tx", producer, false))
		p.lose("g", `"marker"`)

		for range 2 {
			p = start(t, p.fs, o, everySlot()...)
			if got := p.stable(); got != 1 {
				t.Errorf("the offset is %d", got)
			}
			p.stop()
		}
	})
}

func TestAConsumerGroupWithLostRecordsJoinsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := withConsumers(partitionCounts{"t": 2})
		o.Consumers.Settings = func(string) consumer.Settings { return consumer.Settings{SessionTimeout: time.Hour} }
		p := start(t, prepared(t), o, "g")
		must.Succeed(t, p.commit("g", commitOf("in", 0, 1)))
		first, second := &reader{group: "g", id: "first"}, &reader{group: "g", id: "second"}
		must.Succeed(t, first.beat(t.Context(), p))
		must.Succeed(t, second.beat(t.Context(), p))
		must.Succeed(t, first.beat(t.Context(), p))
		p.lose("g", `"consumer_topic"`) // with the first member's subscription

		p = start(t, p.fs, o, "g")
		wants(t, first.beat(t.Context(), p), coordinator.ErrGroupNotFound)
		first = &reader{group: "g", id: "first"}
		must.Succeed(t, first.beat(t.Context(), p))
		if len(first.partitions()) != 2 || p.stable() != 1 {
			t.Errorf("the member has %v, and the offset is %d", first.partitions(), p.stable())
		}
	})
}
