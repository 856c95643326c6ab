package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// adjustableFS is a file system that says how much is free.
type adjustableFS struct {
	vfs.FS
	free atomic.Int64
}

func (r *adjustableFS) Usage() (vfs.Usage, error) {
	return vfs.Usage{Total: 1000 << 30, Free: r.free.Load()}, nil
}

// takeOn takes a new partition on a volume.
func (b *bench) takeOn(v *storage.Volume) *storage.Partition {
	b.t.Helper()
	must.Succeed(b.t, v.FS().MkdirAll("p"))
	dir, err := v.FS().OpenDir("p")
	must.Succeed(b.t, err)
	must.Succeed(b.t, storage.InitPartition(dir, 0))
	p, err := b.engine.Take(context.Background(), dir, storage.TakeOptions{Label: v.ID(), Volume: v, Config: b.config})
	must.Succeed(b.t, err)
	return p
}

// Whatever the engine does by itself for a healthy volume, it goes on doing while another hangs.
func TestHungVolumeDelaysNoOther(t *testing.T) {
	for name, hangs := range map[string]func(vfs.Op) bool{
		"every call":   func(vfs.Op) bool { return true },
		"every change": func(op vfs.Op) bool { return op.Kind.Mutating() }, // in the middle of a compaction
	} {
		t.Run(name, func(t *testing.T) { testHungVolume(t, hangs) })
	}
}

func testHungVolume(t *testing.T, hangs func(vfs.Op) bool) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, vfs.NewMem(1<<20), storage.Options{RetentionInterval: time.Minute, CompactionInterval: time.Second})
		b.config.Compact, b.config.Delete, b.config.SegmentBytes, b.config.IndexInterval = true, false, 200, 1
		open := func(filesystem vfs.FS, id string) (*storage.Volume, *storage.Partition) {
			v, err := storage.OpenVolume(filesystem, storage.VolumeOptions{ClusterID: "c", ID: id})
			must.Succeed(t, err)
			return v, b.takeOn(v)
		}
		fill := func(p *storage.Partition) {
			for n := range 20 {
				appendDurable(t, p, keyed(t, fmt.Sprintf("k=v%d", n)))
			}
		}
		sick, large := newFaulty(16<<20), &adjustableFS{FS: vfs.NewMem(16 << 20)}
		large.free.Store(1 << 30)
		_, hung := open(sick, "sick")
		healthy, p := open(large, "healthy")
		fill(hung)
		release := make(chan struct{})
		sick.set(func(op vfs.Op) error {
			if hangs(op) {
				<-release
			}
			return nil
		})
		time.Sleep(2 * time.Minute)
		synctest.Wait() // a compaction pass is due at this instant, and must not see the appends
		began := time.Now()
		fill(p)
		if waited := time.Since(began); waited > 0 {
			t.Errorf("appends on the healthy volume took %v", waited)
		}
		before := p.Size()
		time.Sleep(3 * time.Minute)
		if after := p.Size(); after > before/2 {
			t.Errorf("compaction of the healthy volume waits: %d bytes before, %d after", before, after)
		}
		large.free.Store(0)
		time.Sleep(2 * time.Second)
		if !healthy.Full() {
			t.Error("the free space of the healthy volume is not looked at")
		}
		close(release)
	})
}

func TestFreeSpaceFloor(t *testing.T) {
	const floor = 10 << 30 // a hundredth of adjustableFS
	for name, o := range map[string]storage.VolumeOptions{
		"bytes":    {MinFree: floor, MinFreePercent: 0},
		"per cent": {MinFree: 1 << 20, MinFreePercent: 1},
	} {
		t.Run(name, func(t *testing.T) { testFreeSpaceFloor(t, floor, o) })
	}
}

func testFreeSpaceFloor(t *testing.T, floor int64, o storage.VolumeOptions) {
	synctest.Test(t, func(t *testing.T) {
		b, filesystem := newBench(t, vfs.NewMem(1<<20), storage.Options{}), &adjustableFS{FS: vfs.NewMem(64 << 20)}
		filesystem.free.Store(2 * floor)
		o.ClusterID, o.ID, o.Reserve = "c", "v", 1<<20
		v, err := storage.OpenVolume(filesystem, o)
		must.Succeed(t, err)
		p := b.takeOn(v)
		appendDurable(t, p, records(t, "a", 2, 1000))
		for _, step := range []struct {
			free int64
			full bool
		}{{floor - 1, true}, {floor + 1<<20, true}, {floor + 10<<20, false}, {floor + 1<<20, false}, {floor - 1, true}} {
			filesystem.free.Store(step.free)
			time.Sleep(2 * time.Second)
			_, err := p.Append(records(t, "b", 1, 1000), storage.AppendOptions{})
			if errors.Is(err, storage.ErrStorageFull) != step.full {
				t.Errorf("append with %d bytes above the floor: %v", step.free-floor, err)
			}
			if got := len(readAll(t, p, 0)); got < 2 {
				t.Errorf("%d records can be read", got)
			}
		}
		root, err := filesystem.OpenDir(".")
		must.Succeed(t, err)
		defer root.Close()
		if _, err := root.Stat(".kaas-reserve"); err != nil {
			t.Errorf("the reserve was given up although there is room: %v", err)
		}
	})
}
