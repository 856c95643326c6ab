package topicdir_test

import (
	"errors"
	"fmt"
	"io/fs"
	"testing"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestLookup(t *testing.T) {
	disks := []vfs.FS{vfs.NewMem(0), vfs.NewMem(0), vfs.NewMem(0)}
	create(t, volume(t, disks[0]), topicdir.Topic{Name: ".t", ID: secondID, Partitions: 1}, 0, 0)
	create(t, volume(t, disks[0]), topicdir.Topic{Name: ".t", ID: firstID, Partitions: 2}, 0, 0)
	create(t, volume(t, disks[1]), topicdir.Topic{Name: ".t", ID: firstID, Partitions: 4}, 2, 0)
	want := []topicdir.Topic{{Name: ".t", ID: firstID, Partitions: 4}, {Name: ".t", ID: secondID, Partitions: 1}}
	if got, err := topicdir.Lookup(disks, ".t"); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("found %v, %v", got, err)
	}
	if got, err := topicdir.Lookup(disks, "../t"); err != nil || got != nil {
		t.Errorf("of another name: %v, %v", got, err)
	}
	if _, err := topicdir.OpenReader(disks[:1], want[0], 2); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without the partition's volume: %v", err)
	}
}

func TestReaderFollowsMoves(t *testing.T) {
	disks, topic := []vfs.FS{vfs.NewMem(0), vfs.NewMem(0)}, topicdir.Topic{Name: "t", ID: firstID, Partitions: 1}
	source := volume(t, disks[0])
	target, err := storage.OpenVolume(disks[1], storage.VolumeOptions{ClusterID: "cluster", ID: "target"})
	must.Succeed(t, err)
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	must.Succeed(t, err)
	defer engine.Close()
	lead := func(v *storage.Volume, of storage.Epoch) *storage.Partition {
		dir, err := topicdir.OpenPartition(v, topic, 0, of)
		must.Succeed(t, err)
		p, err := engine.Take(t.Context(), dir, storage.TakeOptions{Volume: v})
		must.Succeed(t, err)
		storagetest.Append(t, p, storagetest.Stamped(t, 1000))
		return p
	}
	create(t, source, topic, 0, 0)
	must.Succeed(t, lead(source, 0).Handover(t.Context()))
	reader, err := topicdir.OpenReader(disks, topic, 0)
	must.Succeed(t, err)
	expect := func(when string, records int, tail bool) {
		t.Helper()
		for _, err := range reader.Read(t.Context(), 0) {
			must.Succeed(t, err)
			records--
		}
		if bounds, err := reader.Bounds(); records != 0 || err != nil || bounds.Tail != tail {
			t.Errorf("%s: %d records are missing; %+v, %v", when, records, bounds, err)
		}
	}

	failed, err := topicdir.MakeCopy(target, topic, 0, 1)
	must.Succeed(t, err)
	must.Succeed(t, errors.Join(storage.InitPartition(failed, 1), failed.Close()))
	expect("after a failed move", 1, false)

	p := lead(source, 0)
	dir, err := topicdir.MakeCopy(target, topic, 0, p.Epoch())
	must.Succeed(t, err)
	must.Succeed(t, p.Move(t.Context(), storage.MoveOptions{Volume: target, Dir: dir}))
	expect("before the target has a leader", 1, true)
	must.Succeed(t, lead(target, p.Epoch()).Handover(t.Context()))
	expect("after the move", 3, false)
	must.Succeed(t, topicdir.DestroyCopy(t.Context(), source, topic, topicdir.Copy{}))
	expect("without the source", 3, false)
}
