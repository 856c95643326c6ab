package reader_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestReadsCommittedRecords(t *testing.T) {
	for name, c := range map[string]struct {
		script string
		want   []int64
		bounds storage.ReaderBounds
	}{
		"empty":                  {"", nil, storage.ReaderBounds{}},
		"plain":                  {". . .", []int64{0, 1, 2}, storage.ReaderBounds{End: 3}},
		"interleaved":            {"a b . a b- a+ b a b+ a- .", []int64{0, 2, 3, 6, 10}, storage.ReaderBounds{End: 11}},
		"open":                   {". a . b b+", []int64{0}, storage.ReaderBounds{End: 1, OpenTransaction: true}},
		"aborted after the open": {"a . b . . . a-", []int64{1}, storage.ReaderBounds{End: 2, OpenTransaction: true}},
	} {
		for _, size := range []int64{14, 200, 1 << 20} {
			t.Run(name, func(t *testing.T) {
				disk := vfs.NewMem(0)
				w := newWriter(t, disk, segmentsOf(size)).play(c.script)
				snapshot := w.checkpoint()
				w.close()
				for _, path := range []string{"p", snapshot} {
					r := open(t, disk, path)
					for from := range c.bounds.End + 3 {
						want := slices.DeleteFunc(slices.Clone(c.want), func(offset int64) bool { return offset < from })
						expect(t, r, from, fmt.Sprint(want), c.bounds)
					}
				}
			})
		}
	}
}

func TestReadsBatchesOfAnySize(t *testing.T) {
	disk := vfs.NewMem(0)
	w, sizes := newWriter(t, disk), []int{10, 300 << 10, 70 << 10, 10, 10, 200 << 10, 60 << 10, 60 << 10, 60 << 10, 60 << 10, 60 << 10, 1 << 20, 10}
	for i, size := range sizes {
		_, err := w.Append(t.Context(), storage.Record{Value: bytes.Repeat([]byte{byte(i)}, size)}, storage.Record{})
		must.Succeed(t, err)
	}
	w.close()
	for from := range int64(2 * len(sizes)) {
		var kept []storage.Record
		for r, err := range open(t, disk, "p").Read(t.Context(), from) {
			must.Succeed(t, err)
			kept = append(kept, r)
		}
		if len(kept) != 2*len(sizes)-int(from) {
			t.Fatalf("%d records from offset %d", len(kept), from)
		}
		for i, r := range kept {
			if r.Offset != from+int64(i) || r.Offset%2 == 0 && bytes.Count(r.Value, []byte{byte(r.Offset / 2)}) != sizes[r.Offset/2] {
				t.Fatalf("record %d from offset %d is wrong", i, from)
			}
		}
	}
}

func TestChangesNothingAndKeepsNothingOpen(t *testing.T) {
	disk, handles := vfs.NewMem(0), 0
	watched := faultfs.NewFault(disk, func(op vfs.Op) error {
		switch {
		case op.Kind.Mutating() || op.Kind == vfs.OpSync || op.Kind == vfs.OpSyncDir || op.Kind == vfs.OpOpenClaim || op.Kind == vfs.OpOpenWrite:
			t.Errorf("the reader calls %v", op)
		case op.After && (op.Kind == vfs.OpOpen || op.Kind == vfs.OpOpenDir):
			handles++
		case op.After && (op.Kind == vfs.OpCloseFile || op.Kind == vfs.OpCloseDir):
			handles--
		}
		return nil
	})
	w := newWriter(t, disk, storage.WithConfig(storage.Config{SegmentBytes: 300, IndexInterval: 1})).play(". a . a- . . b b+ .")
	w.checkpoint()
	r := open(t, watched, "p")
	expect(t, r, 2, "[2 4 5 6 8]", storage.ReaderBounds{End: 9})
	for range r.Read(t.Context(), 0) {
		break
	}
	if handles != 0 {
		t.Errorf("%d handles are open", handles)
	}
	w.play(".") // not fenced
	if _, err := storage.OpenReader(watched, "misspelled"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing log: %v", err)
	}
	if _, err := storage.OpenReader(watched, "."); !errors.Is(err, storage.ErrNoManifest) {
		t.Errorf("a directory that is no log: %v", err)
	}
}

func TestEndsWithItsContextOrWithClose(t *testing.T) {
	disk := vfs.NewMem(0)
	newWriter(t, disk, segmentsOf(14)).play(". . .").close()
	for _, want := range []error{context.Canceled, storage.ErrClosed} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		r := open(t, disk, "p")
		var got []error
		for range 2 {
			for _, err := range r.Read(ctx, 0) {
				if got = append(got, err); errors.Is(want, storage.ErrClosed) {
					must.Succeed(t, r.Close())
				} else {
					cancel()
				}
			}
		}
		if len(got) != 3 || got[0] != nil || !errors.Is(got[1], want) || !errors.Is(got[2], want) {
			t.Errorf("got %v, want a record and twice %v", got, want)
		}
	}
}

func TestTailStaysHiddenUntilACheckpoint(t *testing.T) {
	for _, size := range []int64{14, 1 << 20} {
		synctest.Test(t, func(t *testing.T) {
			disk := vfs.NewMem(0)
			w := newWriter(t, disk, segmentsOf(size), storage.WithOptions(storage.Options{})).play(".")
			r := open(t, disk, "p")
			expect(t, r, 0, "[]", storage.ReaderBounds{Tail: true})
			time.Sleep(7 * time.Second)
			expect(t, r, 0, "[0]", storage.ReaderBounds{End: 1})
			w.play(".").Partition().Abandon()
			expect(t, r, 0, "[0]", storage.ReaderBounds{End: 1, Tail: true})
			next := newWriter(t, disk)
			expect(t, r, 0, "[0]", storage.ReaderBounds{End: 1, Tail: true})
			must.Succeed(t, next.Trim(t.Context(), 2))
			next.close()
			expect(t, r, 2, "[]", storage.ReaderBounds{Start: 2, LocalStart: 2, End: 2})
		})
	}
}

func TestJournalMayHideRecords(t *testing.T) { synctest.Test(t, journalMayHideRecords) }

func journalMayHideRecords(t *testing.T) {
	disk := vfs.NewMem(0)
	volume, err := storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(t, err)
	engine, err := storage.NewEngine(storage.Options{})
	must.Succeed(t, err)
	defer engine.Close()
	log, err := engine.OpenLog(t.Context(), volume, "p", storage.WithJournal())
	must.Succeed(t, err)
	time.Sleep(10 * time.Second) // the log is bound in the background
	expect(t, open(t, disk, "p"), 0, "[]", storage.ReaderBounds{Tail: true})
	must.Succeed(t, log.Close(t.Context()))
	expect(t, open(t, disk, "p"), 0, "[]", storage.ReaderBounds{})
}

func TestWriterRollsAfterEachListing(t *testing.T) {
	disk := vfs.NewMem(0)
	w := newWriter(t, disk, segmentsOf(14))
	busy := faultfs.NewFault(disk, func(op vfs.Op) error {
		if op.Kind == vfs.OpOpen && !op.After && strings.HasPrefix(op.Name, "manifest.") {
			w.play(". .").checkpoint()
		}
		return nil
	})
	expect(t, open(t, busy, "p"), 0, "[0 1 2 3]", storage.ReaderBounds{End: 6})
	dir, err := busy.OpenDir("p")
	must.Succeed(t, err)
	defer dir.Close()
	if inspection, err := logtool.Inspect(dir); err != nil || len(inspection.Segments) != 8 {
		t.Errorf("Inspect finds %+v, %v", inspection, err)
	}
}

// NFS answers ESTALE for a file that another machine has replaced since the open.
func TestManifestIsReplacedAgainAndAgain(t *testing.T) {
	disk, stale := vfs.NewMem(0), 5
	newWriter(t, disk).play(".").close()
	racing := faultfs.NewFault(disk, func(op vfs.Op) error {
		if op.Kind == vfs.OpReadAt && !op.After && stale != 0 {
			stale--
			return syscall.ESTALE
		}
		return nil
	})
	expect(t, open(t, racing, "p"), 0, "[0]", storage.ReaderBounds{End: 1})
	stale = -1
	if _, err := storage.OpenReader(racing, "p"); !errors.Is(err, syscall.ESTALE) {
		t.Errorf("a manifest that is never read: %v", err)
	}
}

func TestRemoteRecordsAreAnError(t *testing.T) {
	disk := vfs.NewMem(0)
	config := storage.DefaultLogConfig()
	config.SegmentBytes, config.Remote.Enabled, config.Remote.LocalRetentionBytes = 14, true, 0
	w := newWriter(t, disk, storage.WithConfig(config), storage.WithRemotePrefix("p/"),
		storage.WithOptions(storage.Options{Remote: storage.RemoteOptions{Store: remote.NewFS(vfs.NewMem(0)), TaskInterval: -1}}))
	must.Succeed(t, w.play(". . .").Partition().Tier(t.Context()))
	w.close()
	r := open(t, disk, "p")
	if got, err := offsets(t, r.Read(t.Context(), 0)); got != nil || !errors.Is(err, storage.ErrRemote) || !strings.Contains(err.Error(), "first local offset is 2") {
		t.Errorf("read %v, %v", got, err)
	}
	expect(t, r, 2, "[2]", storage.ReaderBounds{LocalStart: 2, End: 3})
}

func TestRestoreIsNoticed(t *testing.T) {
	disk := vfs.NewMem(0)
	w := newWriter(t, disk).play(". .")
	snapshot := w.checkpoint()
	w.play(". .").close()
	r, early := open(t, disk, "p"), open(t, disk, "p")
	expect(t, r, 0, "[0 1 2 3]", storage.ReaderBounds{End: 4})
	for range early.Read(t.Context(), 1) {
		break
	}
	root, err := disk.OpenDir(".")
	must.Succeed(t, err)
	defer root.Close()
	must.Succeed(t, errors.Join(root.Rename("p", "lost"), root.Rename(snapshot, "p")))
	newWriter(t, disk).play(". . .").close()
	if got, err := offsets(t, r.Read(t.Context(), 4)); got != nil || !errors.Is(err, storage.ErrRewritten) {
		t.Errorf("read %v, %v", got, err)
	}
	expect(t, early, 2, "[2 3 4]", storage.ReaderBounds{End: 5})
}

func TestNewLogOfTheSameNameIsNoticed(t *testing.T) {
	for _, script := range []string{"", ".", ". . . . ."} {
		disk := vfs.NewMem(0)
		newWriter(t, disk).close()
		unused := open(t, disk, "p")
		newWriter(t, disk).play(". .").close()
		r, measured := open(t, disk, "p"), open(t, disk, "p")
		expect(t, r, 0, "[0 1]", storage.ReaderBounds{End: 2})
		newWriter(t, disk, storage.WithRepair()).play(".").close()
		expect(t, r, 2, "[2]", storage.ReaderBounds{End: 3})

		root, err := disk.OpenDir(".")
		must.Succeed(t, err)
		must.Succeed(t, errors.Join(root.Rename("p", "removed"), root.Close()))
		if _, err := r.Bounds(); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("without the log: %v", err)
		}
		for range 2 { // the new log gets the leader epochs of the old one
			newWriter(t, disk).close()
		}
		newWriter(t, disk).play(script).close()
		for _, r := range []*storage.Reader{r, measured} {
			got, err := offsets(t, r.Read(t.Context(), 3))
			if _, again := r.Bounds(); got != nil || !errors.Is(err, storage.ErrRewritten) || !errors.Is(again, storage.ErrRewritten) {
				t.Errorf("with the records %q: read %v, %v; then %v", script, got, err, again)
			}
		}
		if _, err := unused.Bounds(); err != nil {
			t.Errorf("a reader that has seen only an empty log: %v", err)
		}
	}
}
