package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// logOfThree has three segments, and returns its values.
func logOfThree(t *testing.T, filesystem vfs.FS) (*storage.Log, []string) {
	t.Helper()
	config := storage.DefaultLogConfig()
	config.SegmentBytes = 1
	log, err := storage.OpenLog(t.Context(), filesystem, "orders", storage.WithConfig(config))
	must.Succeed(t, err)
	t.Cleanup(func() { _ = log.Close(context.Background()) })
	values := []string{"one", "two", "three"}
	for _, value := range values {
		_, err := log.Append(t.Context(), storage.Record{Value: []byte(value)})
		must.Succeed(t, err)
	}
	return log, values
}

func valuesOfLog(t *testing.T, filesystem vfs.FS, path string) []string {
	t.Helper()
	log, err := storage.OpenLog(t.Context(), filesystem, path)
	must.Succeed(t, err)
	defer log.Close(t.Context())
	return readAll(t, log.Partition(), 0)
}

func namesIn(t *testing.T, filesystem vfs.FS, path string) (names []string) {
	t.Helper()
	dir, err := filesystem.OpenDir(path)
	must.Succeed(t, err)
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(t, err)
	for _, entry := range entries {
		names = append(names, entry.Name)
	}
	return names
}

func TestLogSnapshotSurvivesAPowerCutWholeOrNotAtAll(t *testing.T) {
	disk := faultfs.NewCrash(0)
	var mu sync.Mutex
	var cuts []*faultfs.Crash
	var armed atomic.Bool
	log, values := logOfThree(t, faultfs.NewFault(disk, func(op vfs.Op) error {
		if armed.Load() && op.After && op.Kind.Mutating() {
			mu.Lock()
			defer mu.Unlock()
			for seed := range uint64(4) {
				cuts = append(cuts, disk.PowerCut(faultfs.SurviveSeeded(seed+uint64(len(cuts)))))
			}
		}
		return nil
	}))
	armed.Store(true)
	must.Succeed(t, log.Snapshot(t.Context(), "backups/monday"))
	armed.Store(false)
	expectLines(t, "after the call", valuesOfLog(t, disk.PowerCut(faultfs.SurviveNone), "backups/monday"), values)
	for _, cut := range cuts {
		expectLines(t, "log", valuesOfLog(t, cut, "orders"), values)
		if _, err := cut.OpenDir("backups/monday"); !errors.Is(err, fs.ErrNotExist) {
			expectLines(t, "snapshot", valuesOfLog(t, cut, "backups/monday"), values)
		}
	}
}

func TestLogSnapshotTakesTheLongestName(t *testing.T) {
	disk := vfs.NewMem(0)
	log, values := logOfThree(t, disk)
	for _, name := range []string{strings.Repeat("n", 255), strings.Repeat("€", 85)} {
		must.Succeed(t, log.Snapshot(t.Context(), name))
		expectLines(t, "snapshot", valuesOfLog(t, disk, name), values)
	}
}

// OpenLog refuses a log that names a journal.
func TestLogSnapshotNeedsNoJournal(t *testing.T) {
	b := newBench(t, vfs.NewMem(0), storage.Options{})
	volume, err := storage.OpenVolume(b.fs, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(t, err)
	log, err := b.engine.OpenLog(t.Context(), volume, "p", storage.WithJournal())
	must.Succeed(t, err)
	appendDurable(t, log.Partition(), records(t, "a", 1, 1))
	must.Succeed(t, log.Snapshot(t.Context(), "snapshot"))
	if journal, err := logtool.BoundJournal(b.dir()); journal == "" {
		t.Fatalf("the log has no journal: %v", err)
	}
	expectLines(t, "snapshot", valuesOfLog(t, b.fs, "snapshot"), []string{"a-0"})
}

func TestFailedLogSnapshotLeavesNothing(t *testing.T) {
	var onLink atomic.Pointer[func() error]
	disk := faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
		if op.Kind == vfs.OpLink && op.After && onLink.Load() != nil {
			return (*onLink.Load())()
		}
		return nil
	})
	log, values := logOfThree(t, disk)
	expect := func(ctx context.Context, dir string, want error) {
		t.Helper()
		if err := log.Snapshot(ctx, dir); !errors.Is(err, want) {
			t.Errorf("%q: error is %v, want %v", dir, err, want)
		}
		if names := fmt.Sprint(namesIn(t, disk, ".")); names != "[orders]" {
			t.Fatalf("%q: the file system has %s", dir, names)
		}
	}
	for _, dir := range []string{"", ".", "..", "/tmp/a", "../a", "a/", "a//b", `a\b`} {
		expect(t.Context(), dir, vfs.ErrName)
	}
	expect(t.Context(), "orders", fs.ErrExist)
	onLink.Store(new(func() error { return syscall.EPERM }))
	expect(t.Context(), "refused", syscall.EPERM)
	onLink.Store(nil)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	expect(canceled, "canceled", context.Canceled)
	must.Succeed(t, log.Close(t.Context()))
	expect(t.Context(), "closed", storage.ErrClosed)
	expectLines(t, "log", valuesOfLog(t, disk, "orders"), values)

	config := storage.DefaultLogConfig()
	config.Remote.Enabled = true
	log, err := storage.OpenLog(t.Context(), disk, "orders", storage.WithConfig(config), storage.WithRemotePrefix("orders/"),
		storage.WithOptions(storage.Options{Remote: storage.RemoteOptions{Store: remote.NewFS(vfs.NewMem(0))}}))
	must.Succeed(t, err)
	defer log.Close(t.Context())
	expect(t.Context(), "tiered", errors.ErrUnsupported)
}
