package enginetest_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// tally lists the calls that action makes and that can reach a file server, background work
// included.
func (b *journalBroker) tally(action func()) string {
	b.mu.Lock()
	b.calls = nil
	b.mu.Unlock()
	action()
	synctest.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	counts := map[vfs.OpKind]int{}
	for _, op := range b.calls {
		if op.Kind != vfs.OpCloseDir && op.Kind != vfs.OpCloseClaim {
			counts[op.Kind]++
		}
	}
	var parts []string
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(counts[kind], " ", kind))
	}
	return strings.Join(parts, ", ")
}

func (b *journalBroker) takeCounted(path string) (p *storage.Partition, calls string) {
	b.t.Helper()
	dir := b.open(path)
	calls = b.tally(func() {
		var err error
		p, err = b.engine.Take(b.t.Context(), dir, storage.TakeOptions{Path: path, Volume: b.volume, Config: storage.DefaultConfig()})
		must.Succeed(b.t, err)
	})
	return p, calls
}

func expectCalls(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s:\n got %s\nwant %s", what, got, want)
	}
}

// A file server's budget of calls bounds how fast a large topic is made: see DESIGN.md before adding
// one. A mount that is known to be remote saves the last sync of a takeover; see syncRemovals.
func TestCallsOfANewPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newJournalBroker(t, newJournalServer(), "a", storage.Options{})
		b.take("first") // opens the journal
		synctest.Wait()
		topic := topicdir.Topic{Name: "t", ID: uuid.UUID{1}, Partitions: 100}
		expectCalls(t, "100 directories", b.tally(func() { must.Succeed(t, topicdir.Create(t.Context(), b.volume, topic, 0, 0)) }),
			"103 open directory, 102 mkdir, 100 rename, 100 create, 103 sync directory, 100 write, 100 sync, 100 close")
		p, calls := b.takeCounted(topicdir.PartitionPath(topic, 0, 0))
		expectCalls(t, "first takeover", calls,
			"1 mkdir, 1 remove, 1 rename, 1 create, 1 open, 3 list, 3 sync directory, 1 hold, 2 check, "+
				"1 open parent, 1 read, 1 write, 1 sync, 1 size, 2 close")
		expectCalls(t, "first record", b.tally(func() { appendDurable(t, p, records(t, "r", 1, 1)) }),
			"1 create, 1 sync directory, 1 check, 1 open parent, 1 write vector, 1 sync")
	})
}

// Garbage is removed for one partition at a time, and no takeover waits for it.
func TestTakeoversGoAheadOfTheirGarbage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(16 << 20)
		b := newBench(t, f, storage.Options{})
		volume, err := storage.OpenVolume(f, storage.VolumeOptions{ClusterID: "c", ID: "v"})
		must.Succeed(t, err)
		topic := topicdir.Topic{Name: "t", ID: uuid.UUID{1}, Partitions: 3}
		must.Succeed(t, topicdir.Create(t.Context(), volume, topic, 0, 0))
		var removals atomic.Int32
		gate := make(chan struct{})
		f.set(func(op vfs.Op) error {
			if op.Kind == vfs.OpRemove && !op.After {
				removals.Add(1)
				<-gate
			}
			return nil
		})
		for partition := range topic.Partitions {
			dir, err := topicdir.OpenPartition(volume, topic, partition, 0)
			must.Succeed(t, err)
			_, err = b.engine.Take(t.Context(), dir, storage.TakeOptions{Volume: volume, Config: b.config})
			must.Succeed(t, err)
		}
		synctest.Wait()
		atOnce := removals.Load()
		close(gate)
		synctest.Wait()
		if all := removals.Load(); atOnce != 1 || all != topic.Partitions {
			t.Errorf("%d removals at once, %d in all", atOnce, all)
		}
	})
}

// The same budget bounds a failover. Fencing and reading the journal is shared, and not counted.
func TestCallsOfATakeoverFromAKilledLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newJournalServer()
		for _, name := range []string{"earlier", "killed"} {
			old := newJournalBroker(t, server, name, storage.Options{})
			for _, p := range old.takeMany(2) {
				for range 5 { // enough for both indexes
					appendDurable(t, p, records(t, strings.Repeat(name, 500), 2, 1))
					synctest.Wait() // a commit that is still ending would send the next to the journal
				}
				if name == "earlier" {
					must.Succeed(t, p.Handover(t.Context()))
				}
			}
		}
		b := newJournalBroker(t, server, "next", storage.Options{})
		b.takeCounted("p0")
		p, calls := b.takeCounted("p1")
		expectCalls(t, "takeover with one older segment and a tail", calls,
			"1 mkdir, 1 rmdir, 2 remove, 1 rename, 2 create, 2 open, 2 list, 5 sync directory, 2 hold, 3 check, "+
				"1 open parent, 2 read, 2 write, 2 sync, 2 size, 3 close")
		if got := readAll(t, p, 0); len(got) != 20 {
			t.Errorf("%d records, want 20", len(got))
		}
	})
}

// The manifest has the length of the segment, so its first reader only opens it and drops its
// pages.
func TestCallsOfTheFirstReadAfterATakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := fileserver.New(fileserver.Policy{OldPage: func() bool { return false }}) // has a vfs.Cache
		idleLeader(t, server)
		b := newJournalBroker(t, server, "next", alwaysJournaled)
		p := b.take("p0")
		advance(time.Minute)
		first := b.tally(func() { expectRecords(t, p, "[a-0 a-1]") })
		advance(time.Minute) // closes the file
		expectCalls(t, "first read", first, b.tally(func() { expectRecords(t, p, "[a-0 a-1]") }))
	})
}
