package metastore_test

import (
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// evictable opens a volume whose calls all fail with errno while dead is set.
func evictable(t *testing.T, files vfs.FS, o storage.VolumeOptions, errno error) (v *storage.Volume, dead *atomic.Bool) {
	t.Helper()
	dead = new(atomic.Bool)
	v, err := storage.OpenVolume(faultfs.NewFault(files, func(vfs.Op) error {
		if dead.Load() {
			return errno
		}
		return nil
	}), o)
	must.Succeed(t, err)
	return v, dead
}

func TestTopicOnADeadMountIsNotTakenForDeleted(t *testing.T) {
	for _, errno := range []error{syscall.ENOENT, syscall.ESTALE} {
		synctest.Test(t, func(t *testing.T) {
			p := startPooled(t)
			bulk, dead := evictable(t, p.files["bulk"], storage.VolumeOptions{ClusterID: "cluster", ID: "bulk"}, errno)
			p.pool.Replace("bulk", bulk, nil)
			topic, err := p.create("t", 1, map[string]string{"kaas.volumes": "bulk"})
			must.Succeed(t, err)
			defer p.run(t)()
			synctest.Wait()
			dead.Store(true)
			row, _ := p.assignments.Current().Topic(topic.ID)
			if size, err := p.Size(t.Context(), row); err == nil {
				t.Errorf("%v: the topic has %d bytes", errno, size)
			}
			must.Succeed(t, p.remove("t"))
			time.Sleep(2 * time.Hour)
			if row, still := p.assignments.Current().Topic(topic.ID); !still || !row.Cleared.IsZero() {
				t.Errorf("%v: the deletion counts as finished", errno)
			}
			dead.Store(false)
			time.Sleep(time.Minute)
			if p.hasTopic(t, "bulk", "t") {
				t.Errorf("%v: the topic's files stay for ever", errno)
			}
		})
	}
}

func TestDeadMountIsNotImportedAsEmpty(t *testing.T) {
	files := vfs.NewMem(64 << 20)
	p := start(t, files)
	_, err := p.create("t", 1, nil)
	must.Succeed(t, err)
	volume, dead := evictable(t, files, storage.VolumeOptions{ClusterID: p.cluster.ClusterID(), ID: "default"}, syscall.ENOENT)
	dead.Store(true)
	if topics, err := metastore.Import(p.cluster.Root(), volume); !errors.Is(err, vfs.ErrMountLost) {
		t.Errorf("imported %v, error %v", topics, err)
	}
}
