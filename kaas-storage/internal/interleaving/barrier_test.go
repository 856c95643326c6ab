package interleaving

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// broker leads one partition of a pipeline.
type broker struct {
	disk      vfs.FS
	engine    *storage.Engine
	partition *storage.Partition
	snapshot  *storage.Snapshot
	expired   bool
}

func newBroker(t *testing.T) *broker {
	t.Helper()
	b := &broker{disk: vfs.NewMem(0)}
	dir, err := b.mkdir(directory)
	if err == nil {
		err = storage.InitPartition(dir, 0)
	}
	if err == nil {
		b.engine, err = storage.NewEngine(quiet())
	}
	if err == nil {
		t.Cleanup(func() { _ = b.engine.Close() })
		b.partition, err = b.engine.Take(t.Context(), dir, storage.TakeOptions{Config: smallSegments()})
	}
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func (b *broker) mkdir(name string) (vfs.Dir, error) {
	if err := b.disk.MkdirAll(name); err != nil {
		return nil, err
	}
	return b.disk.OpenDir(name)
}

func (b *broker) hold() {
	b.snapshot = b.engine.Hold([]*storage.Partition{b.partition}, storage.SnapshotOptions{
		Dir: func(*storage.Partition) (vfs.Dir, error) { return b.mkdir("snapshot") },
	})
}

func (b *broker) release() { b.expired = b.snapshot.Release() != nil }

// A pipeline writes a record to one engine, its result to another, and then deletes the record. In
// every order of its steps, the holds, the releases and a timeout, the two snapshots show one moment:
// no result lacks its record, and no record is deleted without its result.
func TestBarrierOfTwoEngines(t *testing.T) {
	const events = 5 // two holds, two releases, and a pause
	instants := map[[3]int64]bool{}
	for order := range 4 * events {
		// after[i] says how many of the events precede step i of the pipeline.
		for code := range (events + 1) * (events + 1) * (events + 1) {
			after := []int{code % (events + 1), code / (events + 1) % (events + 1), code / (events + 1) / (events + 1)}
			if slices.IsSorted(after) {
				synctest.Test(t, func(t *testing.T) {
					if instant, cut := cutPipeline(t, order, after); cut {
						instants[instant] = true
					}
				})
			}
		}
	}
	if got, want := fmt.Sprint(instants), "map[[0 0 0]:true [1 0 0]:true [1 1 0]:true [1 1 1]:true]"; got != want {
		t.Errorf("snapshots of [written processed deleted] records:\n%s, want\n%s", got, want)
	}
}

func cutPipeline(t *testing.T, order int, after []int) (instant [3]int64, cut bool) {
	brokers := []*broker{newBroker(t), newBroker(t)}
	input, output := brokers[0], brokers[1]
	holds, releases := order&1, order>>1&1
	events := []func(){brokers[holds].hold, brokers[1-holds].hold, brokers[releases].release, brokers[1-releases].release}
	events = slices.Insert(events, order>>2, func() { time.Sleep(time.Second) })
	turns := make(chan struct{}, len(after))
	go func() {
		<-turns
		storagetest.Append(t, input.partition, storagetest.Records(t, "record", 1, 1))
		<-turns
		storagetest.Append(t, output.partition, storagetest.Records(t, "result", 1, 1))
		<-turns
		if _, err := input.partition.DeleteRecords(context.Background(), 1); err != nil {
			t.Error(err)
		}
	}()
	for i, event := range append(events, func() {}) {
		for ; len(after) > 0 && after[0] == i; after = after[1:] {
			turns <- struct{}{}
		}
		synctest.Wait()
		event()
		synctest.Wait()
	}
	var linked [2]storage.SnapshotPartition
	for i, b := range brokers {
		defer b.snapshot.Drop()
		var err error
		if linked[i], err = b.snapshot.Link(t.Context(), b.partition); (err != nil) != b.expired {
			t.Errorf("expired: %t, and Link returns %v", b.expired, err)
		}
	}
	return [3]int64{linked[0].LogEnd, linked[1].LogEnd, linked[0].LogStart}, !input.expired && !output.expired
}
