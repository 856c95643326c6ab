package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// journalBroker is an engine with the journal enabled, on a machine of its own. Its unsynced writes
// stay in that machine's cache. Use it in a synctest bubble.
type journalBroker struct {
	t      *testing.T
	fs     vfs.FS
	engine *storage.Engine
	volume *storage.Volume

	mu    sync.Mutex
	calls []vfs.Op
	fail  func(vfs.Op) error
}

func newJournalServer() *fileserver.Server {
	return fileserver.New(fileserver.Policy{Delay: func() bool { return true }})
}

func newJournalBroker(t *testing.T, server *fileserver.Server, name string, o storage.Options) *journalBroker {
	t.Helper()
	b := &journalBroker{t: t}
	b.fs = faultfs.NewFault(server.Client(name).Process(name), b.hook)
	var err error
	b.volume, err = storage.OpenVolume(b.fs, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(t, err)
	o.CheckpointAfter, o.MaxOpenPartitions = time.Hour, max(o.MaxOpenPartitions, 100)
	b.engine, err = storage.NewEngine(o)
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, b.engine.Close()) })
	b.engine.EnableJournal(name)
	return b
}

func (b *journalBroker) hook(op vfs.Op) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if op.After {
		return nil
	}
	b.calls = append(b.calls, op)
	if b.fail != nil {
		return b.fail(op)
	}
	return nil
}

// count returns how many calls of a kind action makes on files or directories whose path has part.
func (b *journalBroker) count(kind vfs.OpKind, part string, action func()) int {
	b.mu.Lock()
	b.calls = nil
	b.mu.Unlock()
	action()
	synctest.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(slices.DeleteFunc(b.calls, func(op vfs.Op) bool { return op.Kind != kind || !strings.Contains(op.Path+"/"+op.Name, part) }))
}

func (b *journalBroker) open(path string) vfs.Dir {
	b.t.Helper()
	dir, err := b.volume.OpenDir(path)
	must.Succeed(b.t, err)
	return dir
}

func (b *journalBroker) take(path string) *storage.Partition {
	b.t.Helper()
	must.Succeed(b.t, b.fs.MkdirAll(path))
	dir := b.open(path)
	must.Succeed(b.t, storage.InitPartition(dir, 0))
	p, err := b.engine.Take(b.t.Context(), dir, storage.TakeOptions{Label: path, Path: path, Volume: b.volume, Config: storage.DefaultConfig()})
	must.Succeed(b.t, err)
	return p
}

func (b *journalBroker) takeMany(n int) (partitions []*storage.Partition) {
	for i := range n {
		partitions = append(partitions, b.take(fmt.Sprint("p", i)))
	}
	return partitions
}

func (b *journalBroker) boundTo(path string) string {
	b.t.Helper()
	dir := b.open(path)
	defer dir.Close()
	name, err := logtool.BoundJournal(dir)
	must.Succeed(b.t, err)
	return name
}

func (b *journalBroker) list(path string) []vfs.Entry {
	b.t.Helper()
	dir := b.open(path)
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(b.t, err)
	return entries
}

func (b *journalBroker) sweep(dead string) int {
	b.t.Helper()
	left, err := b.engine.SweepJournals(b.t.Context(), b.volume, "", func(owner string) bool { return owner == dead })
	must.Succeed(b.t, err)
	return left
}

// advance lets virtual time pass, for the engine's housekeeping.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

var alwaysJournaled = storage.Options{Journal: storage.JournalOptions{Always: true}}

func TestJournalSharesOneSyncAndCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newJournalBroker(t, newJournalServer(), "a", storage.Options{CommitInterval: 20 * time.Millisecond})
		partitions := b.takeMany(50)
		appendDurable(t, partitions[0], records(t, "first", 1, 1))
		appendAll := func() {
			var tickets []storage.Ticket
			for _, p := range partitions {
				ticket, err := p.Append(records(t, "x", 1, 1), storage.AppendOptions{})
				must.Succeed(t, err)
				tickets = append(tickets, ticket)
			}
			for _, ticket := range tickets {
				must.Succeed(t, ticket.WaitDurable(t.Context()))
			}
		}
		confirmAll := func() {
			advance(time.Millisecond)
			for _, p := range partitions {
				must.Succeed(t, p.Confirm(t.Context(), time.Now()))
			}
		}
		syncs, checks, confirms := b.count(vfs.OpSync, "", appendAll), b.count(vfs.OpCheck, "", appendAll), b.count(vfs.OpCheck, "", confirmAll)
		if syncs != 1 || checks != 1 || confirms != 1 {
			t.Errorf("50 partitions took %d syncs and %d checks to commit, and %d checks to confirm; want 1 of each", syncs, checks, confirms)
		}
	})
}

// More than one write of the journal holds must neither sync each segment nor wait for intervals.
func TestWideBurstStaysInTheJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = time.Second
		b := newJournalBroker(t, newJournalServer(), "a", storage.Options{CommitInterval: interval, Journal: storage.JournalOptions{MaxGroupBytes: 1 << 20}})
		partitions := b.takeMany(50)
		appendDurable(t, partitions[0], records(t, "first", 1, 1))
		began := time.Now()
		syncs := b.count(vfs.OpSync, ".log", func() {
			var tickets []storage.Ticket
			for _, p := range partitions {
				ticket, err := p.Append(records(t, strings.Repeat("x", 256<<10), 1, 1), storage.AppendOptions{})
				must.Succeed(t, err)
				tickets = append(tickets, ticket)
			}
			for _, ticket := range tickets {
				must.Succeed(t, ticket.WaitDurable(t.Context()))
			}
		})
		if took := time.Since(began); syncs > 0 || took > interval {
			t.Errorf("the burst took %d syncs of segments and %v of virtual time; want none, and one interval", syncs, took)
		}
	})
}

func TestLoneAndLargeCommitsAreWrittenOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for size, o := range map[int]storage.Options{1: {}, 5000: alwaysJournaled} {
			b := newJournalBroker(t, newJournalServer(), "a", o)
			p := b.take("p")
			if n := b.count(vfs.OpWriteAt, storage.JournalDir, func() { appendDurable(t, p, records(t, "x", size, 1)) }); n != 0 {
				t.Errorf("a batch of %d records made %d writes to the journal", size, n)
			}
		}
	})
}

// Engine.Close waits for a sweep, and a crash loop leaves any number of journals.
func TestCanceledSweepStopsAtTheNextJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const crashes = 5
		server := newJournalServer()
		for i := range crashes {
			crashed := newJournalBroker(t, server, fmt.Sprint("old", i), alwaysJournaled)
			crashed.take("p")
			must.Succeed(t, crashed.engine.Close())
		}
		b := newJournalBroker(t, server, "new", alwaysJournaled)
		b.take("p")
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		visited := 0
		_, err := b.engine.SweepJournals(ctx, b.volume, "", func(owner string) bool {
			if owner != "new" {
				visited++
				cancel()
			}
			return owner != "new"
		})
		synctest.Wait()
		if !errors.Is(err, context.Canceled) || visited != 1 {
			t.Errorf("the canceled sweep visited %d of %d journals, and returned %v", visited, crashes, err)
		}
		if left, err := b.engine.SweepJournals(t.Context(), b.volume, "", func(owner string) bool { return owner != "new" }); left != 1 || err != nil {
			t.Errorf("the next sweep left %d journals: %v", left, err)
		}
	})
}

func TestNewLeaderReplaysAndSweepsTheJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newJournalServer()
		a, b := newJournalBroker(t, server, "a", alwaysJournaled), newJournalBroker(t, server, "b", alwaysJournaled)
		old := a.takeMany(2)
		for _, p := range old {
			appendDurable(t, p, records(t, p.Label(), 2, 1))
		}
		if left := b.sweep("a"); left != 1 {
			t.Fatalf("%d journals are left while one is needed", left)
		}
		a.fail = func(vfs.Op) error { return syscall.EIO } // its cache is never written back
		for _, p := range b.takeMany(2) {
			if got, want := readAll(t, p, 0), []string{p.Label() + "-0", p.Label() + "-1"}; !slices.Equal(got, want) {
				t.Errorf("the new leader has %q, want %q", got, want)
			}
		}
		if left := b.sweep("a"); left != 1 || !strings.HasPrefix(b.list(storage.JournalDir)[0].Name, "b.") {
			t.Errorf("%d journals are left: %v", left, b.list(storage.JournalDir))
		}
	})
}

func TestFencedJournalEndsOnlyTheLeadershipThatWasTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newJournalServer()
		a, b := newJournalBroker(t, server, "a", alwaysJournaled), newJournalBroker(t, server, "b", alwaysJournaled)
		lost, kept := a.take("lost"), a.take("kept")
		before := a.boundTo("kept")
		b.take("lost")
		appendDurable(t, kept, records(t, "kept", 1, 1))
		advance(time.Millisecond)
		if err := lost.Confirm(t.Context(), time.Now()); !errors.Is(err, storage.ErrFenced) {
			t.Errorf("the old leader confirms: %v", err)
		}
		advance(2 * time.Second)
		if after := a.boundTo("kept"); after == "" || after == before {
			t.Errorf("bound to %q, and before to %q", after, before)
		}
	})
}

func TestJournalIsTrimmed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newJournalServer()
		a := newJournalBroker(t, server, "a", storage.Options{Journal: storage.JournalOptions{Always: true, MaxBytes: 16 << 10}})
		partitions := a.takeMany(4)
		const rounds = 200
		syncs := a.count(vfs.OpSync, ".log", func() {
			for i := range rounds * len(partitions) {
				appendDurable(t, partitions[i%len(partitions)], records(t, "x", 1, 1))
				synctest.Wait()
			}
		})
		if files := a.list(storage.JournalDir + "/" + a.boundTo("p0")); len(files) > 9 || syncs == 0 || syncs > rounds/4 {
			t.Errorf("after %d segment syncs the journal has %d entries", syncs, len(files))
		}
		for _, p := range newJournalBroker(t, server, "b", alwaysJournaled).takeMany(4) {
			if got := len(readAll(t, p, 0)); got != rounds {
				t.Errorf("%s has %d records, want %d", p.Label(), got, rounds)
			}
		}
	})
}

func TestHandoverAndDisableLeaveNoJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newJournalBroker(t, newJournalServer(), "a", alwaysJournaled)
		partitions := a.takeMany(2)
		for _, p := range partitions {
			appendDurable(t, p, records(t, "x", 1, 1))
		}
		journal := a.boundTo("p1")
		must.Succeed(t, partitions[0].Handover(t.Context()))
		advance(2 * time.Second)
		if a.boundTo("p0") != "" || a.boundTo("p1") != journal {
			t.Errorf("after the handover of p0: bound to %q and %q", a.boundTo("p0"), a.boundTo("p1"))
		}
		must.Succeed(t, a.engine.DisableJournal(t.Context()))
		if left := a.list(storage.JournalDir); a.boundTo("p1") != "" || slices.ContainsFunc(left, func(e vfs.Entry) bool { return e.IsDir }) {
			t.Errorf("bound to %q, with the journals %v", a.boundTo("p1"), left)
		}
		a.engine.EnableJournal("a")
		advance(2 * time.Second)
		if a.boundTo("p1") == "" {
			t.Error("the partition was not bound again")
		}
	})
}

func TestSparsePartitionStaysOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newJournalBroker(t, newJournalServer(), "a", storage.Options{})
		partitions := a.takeMany(101) // one more than may stay open
		for _, p := range partitions {
			appendDurable(t, p, records(t, "x", 1, 1))
			advance(time.Millisecond)
		}
		if n := a.count(vfs.OpRename, "manifest", func() { advance(time.Minute) }); n != 0 {
			t.Errorf("%d checkpoints within a minute", n)
		}
		for i, want := range map[int]int{0: 1, 1: 0, 100: 0} {
			if n := a.count(vfs.OpOpenWrite, ".log", func() { appendDurable(t, partitions[i], records(t, "x", 1, 1)) }); n != want {
				t.Errorf("partition %d opened its segment %d times, want %d", i, n, want)
			}
		}
		if n := a.count(vfs.OpRename, "manifest", func() { advance(61 * time.Minute) }); n != len(partitions) {
			t.Errorf("%d checkpoints after CheckpointAfter, want %d", n, len(partitions))
		}
	})
}

// Any partition's takeover creates the directory again. That must not make the lost journal count as
// swept.
func TestLostJournalStopsTakeoversUntilARepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newJournalServer()
		a, b := newJournalBroker(t, server, "a", alwaysJournaled), newJournalBroker(t, server, "b", alwaysJournaled)
		appendDurable(t, a.take("p"), records(t, "x", 1, 1))
		must.Succeed(t, b.open(".").Rename(storage.JournalDir, "lost"))
		b.take("other")
		_, err := b.engine.Take(t.Context(), b.open("p"), storage.TakeOptions{Volume: b.volume, Config: storage.DefaultConfig()})
		if !isCorruption(err) {
			t.Fatalf("the takeover gives %v", err)
		}
		p, err := b.engine.Take(t.Context(), b.open("p"), storage.TakeOptions{Volume: b.volume, Config: storage.DefaultConfig(), Repair: true})
		if must.Succeed(t, err); !p.Repaired().EndUnknown {
			t.Errorf("the repair gives %+v", p.Repaired())
		}
	})
}
