package topicdir_test

import (
	"errors"
	"testing"
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// The first deletion dies before it has changed anything, and the last one finishes.
func TestFenceStopsTheLeaderAtEveryStepOfADeletion(t *testing.T) {
	topic := topicdir.Topic{Name: "orders", ID: firstID, Partitions: 1}
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	must.Succeed(t, err)
	defer engine.Close()
	for n, died := 1, errCrash; died != nil; n++ {
		memory := vfs.NewMem(0)
		v := volume(t, memory)
		create(t, v, topic, 0, 0)
		dir, err := topicdir.OpenPartition(v, topic, 0, 0)
		must.Succeed(t, err)
		leader, err := engine.Take(t.Context(), dir, storage.TakeOptions{Volume: v, Config: storage.DefaultConfig()})
		must.Succeed(t, err)

		died = remove(t.Context(), dyingVolume(t, memory, n), topic)
		if died != nil && !errors.Is(died, errCrash) {
			t.Fatal(died)
		}
		must.Succeed(t, topicdir.Fence(t.Context(), v, topic))
		if err := leader.Confirm(t.Context(), time.Now()); !errors.Is(err, storage.ErrFenced) {
			t.Errorf("after a crash at change %d of the deletion, the leader sees %v", n, err)
		}
		leader.Abandon()
		must.Succeed(t, remove(t.Context(), v, topic))
	}
}

// interruptedVolume calls other before its nth file call, counted from 1, and reports whether it has.
func interruptedVolume(t *testing.T, fs vfs.FS, n int, other func()) (_ *storage.Volume, reached func() bool) {
	t.Helper()
	calls, opened := 0, false
	v := volume(t, faultfs.NewFault(fs, func(op vfs.Op) error {
		if opened && !op.After {
			calls++
			if calls == n {
				other()
			}
		}
		return nil
	}))
	opened = true
	return v, func() bool { return calls >= n }
}

func TestFenceAndDeleteSucceedAtEveryCallOfEachOther(t *testing.T) {
	topic := topicdir.Topic{Name: "orders", ID: firstID, Partitions: 1}
	fence := func(v *storage.Volume) error { return topicdir.Fence(t.Context(), v, topic) }
	destroy := func(v *storage.Volume) error { return remove(t.Context(), v, topic) }
	for name, pair := range map[string][2]func(*storage.Volume) error{"fence": {fence, destroy}, "deletion": {destroy, fence}} {
		for n, more := 1, true; more; n++ {
			memory := vfs.NewMem(0)
			v := volume(t, memory)
			create(t, v, topic, 0, 0)
			_, err := take(t, v, topic, 0)
			must.Succeed(t, err)
			var inner error
			interrupted, reached := interruptedVolume(t, memory, n, func() { inner = pair[1](v) })
			if err := errors.Join(pair[0](interrupted), inner); err != nil {
				t.Errorf("at call %d of the %s: %v", n, name, err)
			}
			more = reached()
		}
	}
}
