package topicdir_test

import (
	"errors"
	"io/fs"
	"math"
	"sync/atomic"
	"syscall"
	"testing"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func errOf[R any](_ R, err error) error { return err }

// Whichever file call the mount dies at, a topic never looks absent, empty or deleted.
func TestDeadMountIsNotAMissingTopic(t *testing.T) {
	topic := topicdir.Topic{Name: "orders", ID: firstID, Partitions: 1}
	for name, call := range map[string]func(*storage.Volume) error{
		"Delete":        func(v *storage.Volume) error { return remove(t.Context(), v, topic) },
		"DestroyCopy":   func(v *storage.Volume) error { return topicdir.DestroyCopy(t.Context(), v, topic, topicdir.Copy{}) },
		"HighestEpoch":  func(v *storage.Volume) error { return errOf(topicdir.HighestEpoch(t.Context(), v, topic)) },
		"Copies":        func(v *storage.Volume) error { return errOf(topicdir.Copies(v, topic)) },
		"Partitions":    func(v *storage.Volume) error { return errOf(topicdir.Partitions(v, topic)) },
		"Size":          func(v *storage.Volume) error { return errOf(topicdir.Size(t.Context(), v, topic)) },
		"Find":          func(v *storage.Volume) error { return errOf(topicdir.Find(v)) },
		"OpenPartition": func(v *storage.Volume) error { return errOf(topicdir.OpenPartition(v, topic, 0, 0)) },
		"LastLed": func(v *storage.Volume) error {
			_, _, err := topicdir.LastLed(v, topic, 0)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			for calls := int64(0); ; calls++ {
				var left atomic.Int64
				left.Store(math.MaxInt64)
				v := volume(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
					closes := op.Kind == vfs.OpCloseDir || op.Kind == vfs.OpCloseFile || op.Kind == vfs.OpCloseClaim
					if !op.After && !closes && left.Add(-1) < 0 {
						return syscall.ENOENT
					}
					return nil
				}))
				create(t, v, topic, 0, 0)
				left.Store(calls)
				err := call(v)
				if left.Load() >= 0 {
					return // it needs no more calls than these
				}
				if !errors.Is(err, vfs.ErrMountLost) || errors.Is(err, fs.ErrNotExist) {
					t.Fatalf("mount died after %d calls: %v", calls, err)
				}
			}
		})
	}
}
