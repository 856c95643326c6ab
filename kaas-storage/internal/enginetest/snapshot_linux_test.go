package enginetest_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/loopfs"
)

// The log takes more than half of the file system, so a copy would not fit.
func TestSnapshotOnASmallRealFileSystem(t *testing.T) {
	const size, batches = 24 << 20, 200
	for _, kind := range []string{"tmpfs", "ext4", "xfs"} {
		t.Run(kind, func(t *testing.T) {
			fs := openLoop(t, loopfs.New(t, kind, size, 0))
			config := storage.DefaultLogConfig()
			config.SegmentBytes = 3 << 20
			log, err := storage.OpenLog(t.Context(), fs, "orders", storage.WithConfig(config))
			must.Succeed(t, err)
			for range batches {
				_, err := log.Append(t.Context(), storage.Record{Value: make([]byte, 64<<10)})
				must.Succeed(t, err)
			}
			must.Succeed(t, log.Snapshot(t.Context(), "first"))
			must.Succeed(t, log.Trim(t.Context(), batches))
			_, err = log.Append(t.Context(), storage.Record{Value: make([]byte, 512<<10)})
			must.Succeed(t, err)
			must.Succeed(t, log.Snapshot(t.Context(), "second"))

			takeEverything(t, fs)
			before := fmt.Sprint(namesIn(t, fs, "."))
			if err := log.Snapshot(t.Context(), "third"); !errors.Is(err, storage.ErrStorageFull) {
				t.Errorf("on a full file system the error is %v", err)
			}
			if after := fmt.Sprint(namesIn(t, fs, ".")); after != before || log.Partition().Err() != nil {
				t.Errorf("%s became %s, and the log's error is %v", before, after, log.Partition().Err())
			}
			_ = log.Close(t.Context()) // a checkpoint may not fit
			root, err := fs.OpenDir(".")
			must.Succeed(t, err)
			defer root.Close()
			for _, name := range namesIn(t, fs, ".") {
				if strings.HasPrefix(name, "other-") {
					must.Succeed(t, root.Remove(name))
				}
			}
			must.Succeed(t, root.Sync())
			for name, want := range map[string]int{"first": batches, "second": 1} {
				must.Succeed(t, inspectDir(fs, name))
				snapshot, err := storage.OpenLog(t.Context(), fs, name)
				must.Succeed(t, err)
				start, end := snapshot.Bounds()
				if values := readAll(t, snapshot.Partition(), start); len(values) != want {
					t.Errorf("%s has %d records in [%d, %d), want %d", name, len(values), start, end, want)
				}
				must.Succeed(t, snapshot.Close(t.Context()))
			}
		})
	}
}
