package topicdir_test

import (
	"errors"
	"io/fs"
	"slices"
	"testing"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func copies(t *testing.T, v *storage.Volume, topic topicdir.Topic) []topicdir.Copy {
	t.Helper()
	all, err := topicdir.Copies(v, topic)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func makeCopy(t *testing.T, v *storage.Volume, topic topicdir.Topic, c topicdir.Copy) {
	t.Helper()
	dir, err := topicdir.MakeCopy(v, topic, c.Partition, c.Of)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	if err := vfs.WriteFileAtomic(dir, "some.log", make([]byte, 100)); err != nil {
		t.Fatal(err)
	}
}

// The partitions of a topic are spread over volumes, and each volume has those that it was given.
func TestChosenPartitionsAreMade(t *testing.T) {
	topic := topicdir.Topic{Name: "t", ID: firstID, Partitions: 4}
	even, odd := volume(t, vfs.NewMem(0)), volume(t, vfs.NewMem(0))
	for v, chosen := range map[*storage.Volume][]int32{even: {0, 2}, odd: {1, 3}} {
		if err := topicdir.CreateAll(t.Context(), v, []topicdir.Growth{{Topic: topic, New: chosen}}, 7)[0]; err != nil {
			t.Fatal(err)
		}
		for partition := range topic.Partitions {
			epoch, err := take(t, v, topic, partition)
			switch here := slices.Contains(chosen, partition); {
			case here && (err != nil || epoch <= 7):
				t.Errorf("partition %d: epoch %d, %v", partition, epoch, err)
			case !here && !errors.Is(err, fs.ErrNotExist):
				t.Errorf("partition %d on the wrong volume: %v", partition, err)
			}
		}
	}
}

func TestCopiesAreListedMeasuredAndDeleted(t *testing.T) {
	files := vfs.NewMem(0)
	v := volume(t, files)
	topic := topicdir.Topic{Name: "t", ID: firstID, Partitions: 2}
	create(t, v, topic, 0, 3)
	moved := topicdir.Copy{Partition: 1, Of: 0x7fffff00}
	makeCopy(t, v, topic, moved)
	want := []topicdir.Copy{{Partition: 0}, {Partition: 1}, moved}
	if got := copies(t, v, topic); !slices.Equal(got, want) {
		t.Errorf("copies %v, want %v", got, want)
	}
	sizes, err := topicdir.Sizes(t.Context(), v, topic)
	if err != nil || len(sizes) != 3 || sizes[moved] != 100 {
		t.Errorf("sizes %v, %v", sizes, err)
	}
	// The directory has no claim and no manifest. Its name says that there was a leader.
	if highest, err := topicdir.HighestEpoch(t.Context(), v, topic); err != nil || highest != moved.Of {
		t.Errorf("highest epoch %d, %v", highest, err)
	}
	if err := remove(t.Context(), v, topic); err != nil {
		t.Fatal(err)
	}
	if _, err := files.OpenDir("t"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("something is left: %v", err)
	}
}

// What partitions have left can be removed one by one, and nothing stays of the last.
func TestRemoveCopy(t *testing.T) {
	files := vfs.NewMem(0)
	v := volume(t, files)
	topic := topicdir.Topic{Name: "t", ID: firstID, Partitions: 2}
	create(t, v, topic, 0, 3)
	if err := topicdir.WriteConfig(v, topic, nil); err != nil {
		t.Fatal(err)
	}
	left := topicdir.Copy{Partition: 1}
	for range 2 { // it can be repeated
		if err := topicdir.DestroyCopy(t.Context(), v, topic, left); err != nil {
			t.Fatal(err)
		}
	}
	if got := copies(t, v, topic); !slices.Equal(got, []topicdir.Copy{{Partition: 0}}) {
		t.Errorf("copies %v", got)
	}
	if _, err := take(t, v, topic, 0); err != nil {
		t.Errorf("the other partition: %v", err)
	}
	if err := topicdir.DestroyCopy(t.Context(), v, topic, topicdir.Copy{}); err != nil {
		t.Fatal(err)
	}
	if _, err := files.OpenDir("t"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the topic has no partition here, and a directory: %v", err)
	}
	makeCopy(t, v, topic, topicdir.Copy{Partition: 1, Of: 9})
}

// A partition is moved to a volume while the last other one of its topic leaves it.
func TestCopyIsMadeWhileTheLastOneGoes(t *testing.T) {
	topic := topicdir.Topic{Name: "t", ID: firstID, Partitions: 2}
	next := topicdir.Copy{Partition: 1, Of: 9}
	for operation := 1; ; operation++ {
		files := vfs.NewMem(0)
		v := volume(t, files)
		create(t, v, topic, 0, 3)
		checkStep := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatalf("before operation %d: %v", operation, err)
			}
		}
		checkStep(topicdir.DestroyCopy(t.Context(), v, topic, topicdir.Copy{Partition: 1}))
		count := 0
		interrupted := faultfs.NewFault(files, func(op vfs.Op) error {
			if op.After {
				return nil
			}
			if count++; count == operation {
				checkStep(topicdir.DestroyCopy(t.Context(), v, topic, topicdir.Copy{}))
			}
			return nil
		})
		opened := volume(t, interrupted)
		dir, err := topicdir.MakeCopy(opened, topic, next.Partition, next.Of)
		checkStep(err)
		checkStep(dir.Close())
		if got := copies(t, v, topic); !slices.Contains(got, next) {
			t.Fatalf("before operation %d: copies %v", operation, got)
		}
		if count < operation {
			return
		}
	}
}

// A search for a partition is not led to what a failed move has left, though it is complete.
func TestLastLed(t *testing.T) {
	v := volume(t, vfs.NewMem(0))
	topic := topicdir.Topic{Name: "t", ID: firstID, Partitions: 2}
	create(t, v, topic, 0, 3)
	for _, of := range []storage.Epoch{5, 9} {
		dir, err := topicdir.MakeCopy(v, topic, 1, of)
		if err == nil {
			err = errors.Join(storage.InitPartition(dir, of), dir.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if c, found, err := topicdir.LastLed(v, topic, 1); err != nil || found {
		t.Errorf("before the first leader: %v, %t, %v", c, found, err)
	}
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	dir, err := topicdir.OpenPartition(v, topic, 1, 5)
	if err == nil {
		_, err = engine.Take(t.Context(), dir, storage.TakeOptions{Volume: v, Config: storage.DefaultConfig()})
	}
	if err != nil {
		t.Fatal(err)
	}
	want := topicdir.Copy{Partition: 1, Of: 5}
	if c, found, err := topicdir.LastLed(v, topic, 1); err != nil || !found || c != want {
		t.Errorf("found %v, %t, %v; want %v", c, found, err, want)
	}
}
