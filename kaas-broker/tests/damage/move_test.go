package damage

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// Until the controller has recorded a move, only an empty directory in the source points to the
// target, which may already have acknowledged records.
func TestCopyWithoutThePointerOfAMove(t *testing.T) {
	harness.NeedKaas(t)
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute)
		killed, want := killDuringAMove(t)
		read := func(i image) ([]string, error) {
			r, err := start(i.inMemory(t), &warnings{})
			if err != nil {
				return nil, err
			}
			defer r.stop()
			return r.records(uploads, readUncommitted, 1<<20)
		}
		copied := killed.withoutEmpty(false)
		if got, err := read(copied); err == nil || !strings.Contains(err.Error(), "kaas repair-volumes") {
			t.Errorf("the copy has %q of %q; error: %v", got, want, err)
		}
		withoutPointer, _ := killed.damaged(deleted, killed.matching(partition + `/moved\.[^/]+`)[0], nil)
		for name, i := range map[string]image{
			"original": killed, "original without the pointer": withoutPointer, "repaired copy": repairVolumes(t, copied, repair.Choices{}),
		} {
			if got, err := read(i); err != nil || !slices.Equal(got, want) {
				t.Errorf("the %s has %q of %q; error: %v", name, got, want, err)
			}
		}
	})
}

func killDuringAMove(t *testing.T) (killed image, acknowledged []string) {
	disks := map[string]*faultfs.Crash{dataVolume: faultfs.NewCrash(0), bulkVolume: faultfs.NewCrash(0)}
	var moved atomic.Bool
	release := make(chan struct{})
	holdAssignment := func(op vfs.Op) error {
		if op.Kind == vfs.OpRename && strings.HasPrefix(op.NewName, "moved.") {
			moved.Store(true)
		} else if op.Kind == vfs.OpCreate && strings.HasPrefix(op.Name, ".assignment.") && moved.Load() {
			<-release
		}
		return nil
	}
	r, err := start(volumes{dataVolume: faultfs.NewFault(disks[dataVolume], holdAssignment), bulkVolume: disks[bulkVolume]}, &warnings{})
	must.Succeed(t, err)
	defer r.stop()
	defer close(release)
	w := &workload{running: r, history: &history{}, t: t}
	w.createTopic(uploads, nil)
	w.write(uploads, 1, recordSize)
	w.move(uploads)
	time.Sleep(2 * time.Second)
	if !moved.Load() {
		t.Fatal("the partition has not moved")
	}
	w.write(uploads, 1, recordSize)
	time.Sleep(lastSecond)
	acknowledged, err = r.records(uploads, readUncommitted, 1<<20)
	must.Succeed(t, err)
	return survivors(t, disks, faultfs.SurviveAll), acknowledged
}

func repairVolumes(t *testing.T, i image, choices repair.Choices) image {
	root, disk := t.TempDir(), volumes{}
	for _, name := range []string{dataVolume, bulkVolume} {
		must.Succeed(t, os.Mkdir(filepath.Join(root, name), 0o700))
		files, err := vfs.OS(filepath.Join(root, name))
		must.Succeed(t, err)
		defer files.Close()
		disk[name] = files
	}
	i.copyTo(t, disk)
	settings, err := config.Load(config.Input{Args: []string{
		"--data-dir", filepath.Join(root, dataVolume), "--log-dirs", bulkVolume + "=" + filepath.Join(root, bulkVolume),
		"--override", "kaas.storage.reserve.bytes=0",
	}})
	must.Succeed(t, err)
	must.Succeed(t, testcluster.Repair(t.Context(), broker.Options{Config: settings}, "", choices, func(string) {}))
	return capture(t, disk)
}
