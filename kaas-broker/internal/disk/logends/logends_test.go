package logends

import (
	"context"
	"encoding/hex"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

var (
	live    = assignment.Key{Topic: uuid.UUID{1}}
	kept    = assignment.Key{Topic: uuid.UUID{2}}
	deleted = assignment.Key{Topic: uuid.UUID{3}}
	slot    = assignment.SlotKey(7)
)

func at(epoch storage.Epoch, offset int64) storage.LogEnd {
	return storage.LogEnd{Epoch: epoch, Offset: offset}
}

// cluster is a cluster directory whose assignment lists the brokers 1 and 2.
type cluster struct {
	t          *testing.T
	disk       *faultfs.Crash
	assignment *assignment.Assignment
}

func inCluster(t *testing.T, test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		a := assignment.With(assignment.Assignment{Version: assignment.Version{Epoch: 1}, Brokers: []assignment.Broker{{ID: 1}, {ID: 2}}},
			[]*assignment.Topic{{Name: "live", ID: live.Topic, State: assignment.Live}, {Name: "kept", ID: kept.Topic, State: assignment.SoftDeleted}})
		test(t, &cluster{t: t, disk: faultfs.NewCrash(0), assignment: a})
	})
}

type broker struct {
	*Store

	calls  atomic.Int64
	hook   atomic.Pointer[vfs.Hook]
	fenced atomic.Bool
	stop   func()
}

func (c *cluster) start(node int32) *broker {
	b := &broker{}
	root := c.open(faultfs.NewFault(c.disk, func(op vfs.Op) error {
		b.calls.Add(1)
		if hook := b.hook.Load(); hook != nil {
			return (*hook)(op)
		}
		return nil
	}), ".")
	b.Store = New(Options{Cluster: root, Node: node, CheckLock: func() error {
		if b.fenced.Load() {
			return errors.New("fenced")
		}
		return nil
	}})
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() { b.Run(ctx, func() *assignment.Assignment { return c.assignment }) })
	b.stop = func() {
		cancel()
		running.Wait()
	}
	c.t.Cleanup(b.stop)
	return b
}

func (b *broker) onCall(hook vfs.Hook) { b.hook.Store(&hook) }

// store notes an end, and waits until it is due.
func (b *broker) store(k assignment.Key, end storage.LogEnd) {
	b.Note(k, end)
	time.Sleep(interval)
	synctest.Wait()
}

func (c *cluster) open(files vfs.FS, path string) vfs.Dir {
	c.t.Helper()
	dir, err := files.OpenDir(path)
	must.Succeed(c.t, err)
	return dir
}

// expect compares what a power cut would leave.
func (c *cluster) expect(want table) {
	c.t.Helper()
	got, err := Read(c.open(c.disk.PowerCut(faultfs.SurviveNone), "."))
	if err != nil || !maps.Equal(got, want) {
		c.t.Errorf("stored: %v, %v; want %v", got, err, want)
	}
}

func (c *cluster) files() (names []string, bytes int64) {
	dir := c.open(c.disk, dirName)
	entries, err := dir.List()
	must.Succeed(c.t, err)
	for _, entry := range entries {
		file, err := dir.Stat(entry.Name)
		must.Succeed(c.t, err)
		names = append(names, entry.Name)
		bytes += file.Size
	}
	return names, bytes
}

func TestEndsAreDurableAfterASecondAndAtAStop(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		b := c.start(1)
		b.store(live, at(1, 10))
		b.store(slot, at(2, 5))
		c.expect(table{live: at(1, 10), slot: at(2, 5)})
		b.Note(live, at(1, 11))
		b.stop()
		c.expect(table{live: at(1, 11), slot: at(2, 5)})
	})
}

func TestLatestLeaderCountsWhoeverWritesLast(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.start(2).store(live, at(9, 3))
		c.start(1).store(live, at(8, 100))
		c.expect(table{live: at(9, 3)})
	})
}

func TestIdleBrokerMakesNoCall(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		b := c.start(1)
		b.store(live, at(1, 10))
		before := b.calls.Load()
		b.store(live, at(1, 10)) // as after a sync without new records
		time.Sleep(time.Hour)
		b.stop()
		if calls := b.calls.Load() - before; calls > 0 {
			t.Errorf("%d calls", calls)
		}
	})
}

func TestLookupsShareAReading(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		other := c.start(2)
		b := c.start(1)
		var listings atomic.Int32
		b.onCall(func(op vfs.Op) error {
			if op.Kind == vfs.OpList && !op.After {
				listings.Add(1)
			}
			return nil
		})
		for failover := range int32(3) {
			want := at(1, int64(failover))
			other.store(live, want)
			queued := time.Now()
			var takeovers sync.WaitGroup
			for range 100 {
				takeovers.Go(func() {
					if got, err := b.Lookup(t.Context(), live, queued); got != want {
						t.Errorf("got %v, %v; want %v", got, err, want)
					}
				})
			}
			takeovers.Wait()
			if listings.Load() != failover+1 {
				t.Errorf("%d listings in %d failovers", listings.Load(), failover+1)
			}
		}
	})
}

func TestUnreadableFileFailsTheLookup(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.start(2).store(live, at(1, 10))
		b := c.start(1)
		b.onCall(func(op vfs.Op) error {
			if op.Kind == vfs.OpOpen {
				return syscall.EIO
			}
			return nil
		})
		if got, err := b.Lookup(t.Context(), live, time.Time{}); !errors.Is(err, syscall.EIO) {
			t.Errorf("got %v, %v", got, err)
		}
		b.hook.Store(nil)
		if got, err := b.Lookup(t.Context(), live, time.Time{}); got != at(1, 10) {
			t.Errorf("got %v, %v", got, err)
		}
	})
}

func TestFilesStayBounded(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		removed := c.start(3)
		removed.store(kept, at(1, 4))
		removed.Note(deleted, at(1, 4))
		removed.stop()
		var b *broker
		for epoch := range storage.Epoch(5) {
			b = c.start(1)
			b.store(slot, at(epoch, 1))
		}
		const writes = 3 * minLimit / entrySize
		for offset := range int64(writes) {
			b.store(live, at(1, offset))
		}
		if names, bytes := c.files(); len(names) != 1 || bytes > minLimit {
			t.Errorf("%d bytes in %q", bytes, names)
		}
		c.expect(table{live: at(1, writes-1), kept: at(1, 4), slot: at(4, 1)})
	})
}

func TestBrokerWithoutAnAssignmentDropsNothing(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.start(1).store(live, at(1, 4))
		c.assignment = assignment.Empty()
		c.start(1).store(slot, at(1, 1))
		c.expect(table{live: at(1, 4), slot: at(1, 1)})
	})
}

func TestFailedWritesAreRepeated(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpCreate, vfs.OpSync} {
		inCluster(t, func(t *testing.T, c *cluster) {
			c.start(1).store(kept, at(1, 4))
			b := c.start(1)
			b.onCall(func(op vfs.Op) error {
				if op.Kind == kind {
					return syscall.ENOSPC
				}
				return nil
			})
			b.store(live, at(1, 10))
			time.Sleep(time.Minute)
			c.expect(table{kept: at(1, 4)})
			b.hook.Store(nil)
			time.Sleep(2 * maxBackoff)
			c.expect(table{kept: at(1, 4), live: at(1, 10)})
			if names, _ := c.files(); len(names) != 1 {
				t.Errorf("files: %q", names)
			}
		})
	}
}

func TestStalledWriteBlocksNothing(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		b := c.start(1)
		b.store(live, at(1, 1))
		release := make(chan struct{})
		defer close(release)
		b.onCall(func(vfs.Op) error {
			<-release
			return nil
		})
		b.store(live, at(1, 2))
		b.Note(live, at(1, 3))
		if got, err := b.Lookup(t.Context(), live, time.Time{}); got != at(1, 3) {
			t.Errorf("got %v, %v", got, err)
		}
		b.stop()
	})
}

func TestRemovedOrCutFileIsWrittenAgain(t *testing.T) {
	for name, damage := range map[string]func(vfs.Dir, string) error{
		"removed": vfs.Dir.Remove,
		"cut":     func(dir vfs.Dir, name string) error { return vfs.WriteFileAtomic(dir, name, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				b := c.start(1)
				b.store(kept, at(1, 4))
				names, _ := c.files()
				must.Succeed(t, damage(c.open(c.disk, dirName), names[0]))
				b.store(live, at(1, 10))
				c.expect(table{kept: at(1, 4), live: at(1, 10)})
			})
		})
	}
}

func TestFrozenBrokerWritesNothingAfterARepair(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		b := c.start(1)
		b.store(live, at(1, 10))
		must.Succeed(t, Remove(c.open(c.disk, ".")))
		b.onCall(func(op vfs.Op) error {
			if op.Kind == vfs.OpCreate { // the last moment at which it can freeze without a file
				b.fenced.Store(true)
			}
			return nil
		})
		b.store(live, at(1, 11))
		b.stop()
		c.expect(table{})
	})
}

func TestDamageCostsOnlyItsEntry(t *testing.T) {
	data := append(table{live: at(1, 10)}.encode(), table{slot: at(2, 5)}.encode()...)
	for bit := range entrySize * 8 {
		data[bit/8] ^= 1 << (bit % 8)
		if got, settled := decode(data); settled != 0 || !maps.Equal(got, table{slot: at(2, 5)}) {
			t.Errorf("with bit %d wrong: %v, and %d bytes settled", bit, got, settled)
		}
		data[bit/8] ^= 1 << (bit % 8)
	}
}

func TestEntryKeepsItsFormat(t *testing.T) {
	const stored = "01000000000000000000000000000000" + "00000002" + "00000003" + "0000000000000100" + "0000000000000005" + "80015274"
	entry := table{{Topic: live.Topic, Partition: 2}: {Epoch: 3, Offset: 256, Start: 5}}
	if got := hex.EncodeToString(entry.encode()); got != stored {
		t.Errorf("got %s", got)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(table{live: at(1, 10), slot: at(2, 5)}.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		ends, settled := decode(data)
		if again, _ := decode(ends.encode()); settled > len(data) || !maps.Equal(again, ends) {
			t.Errorf("%v became %v; %d of %d bytes are settled", ends, again, settled, len(data))
		}
	})
}
