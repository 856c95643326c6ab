package remote_test

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const key, content = "a/b/c", "records"

func put(ctx context.Context, store remote.Store) error {
	return store.Put(ctx, key, remote.Bytes([]byte(content)))
}

func get(ctx context.Context, store remote.Store) (string, error) {
	p := make([]byte, len(content))
	err := remote.ReadAt(ctx, store, key, p, 0)
	return string(p), err
}

func TestMemory(t *testing.T) {
	remotetest.Run(t, func(*testing.T) remote.Store { return remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), nil) })
}

func TestDirectory(t *testing.T) {
	testtier.Change(t)
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	remotetest.Run(t, func(t *testing.T) remote.Store { return remote.NewDirectory(t.TempDir(), vfs.Modes{}) })
}

func TestUnavailableDirectoryIsNotEmpty(t *testing.T) {
	evicted := faultfs.NewStale(vfs.NewMem(0), vfs.CheckAuto)
	evicted.Set(faultfs.Evicted)
	for name, store := range map[string]remote.Store{
		"missing": remote.NewDirectory(filepath.Join(t.TempDir(), "missing"), vfs.Modes{}),
		"evicted": remote.NewFS(evicted),
	} {
		if _, err := store.List(t.Context(), "a/", "", 1); err == nil || put(t.Context(), store) == nil {
			t.Errorf("%s: a call has succeeded", name)
		}
	}
}

func TestPutIsAtomicAndDurable(t *testing.T) {
	disk := faultfs.NewCrash(0)
	store := remote.NewFS(faultfs.NewFault(disk, func(op vfs.Op) error {
		for seed := range uint64(20) {
			got, err := get(t.Context(), remote.NewFS(disk.PowerCut(faultfs.SurviveSeeded(seed))))
			if got != content && !errors.Is(err, remote.ErrNotFound) {
				t.Errorf("power cut at %v, seed %d: %q, %v", op, seed, got, err)
			}
		}
		return nil
	}))
	// Another writer has made the directories, and has not synced them.
	for _, level := range [][2]string{{".", "a"}, {"a", "b"}} {
		dir, _ := disk.OpenDir(level[0])
		dir.Mkdir(level[1])
	}
	if err := put(t.Context(), store); err != nil {
		t.Fatal(err)
	}
	if got, err := get(t.Context(), remote.NewFS(disk.PowerCut(faultfs.SurviveNone))); got != content {
		t.Errorf("after a power cut: %q, %v", got, err)
	}
}

func TestAbandonedPutLeavesTheBodyAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		resume := make(chan struct{})
		store := remote.NewFS(faultfs.NewFault(vfs.NewMem(0), func(vfs.Op) error {
			<-resume
			return nil
		}))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		body := remote.Bytes([]byte(content))
		if err := store.Put(ctx, key, body); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		close(resume)
		synctest.Wait()
		if rest, _ := io.ReadAll(body.Reader); string(rest) != content {
			t.Error("the body was read after Put had returned")
		}
	})
}

func TestListRemovesOldTemporaryFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		put(t.Context(), remote.NewFS(faultfs.NewFault(disk, func(op vfs.Op) error {
			if strings.HasPrefix(op.Name, "~") && op.Kind != vfs.OpCreate {
				return syscall.EIO
			}
			return nil
		})))
		dir, _ := disk.OpenDir("a/b")
		for _, want := range []int{1, 0} {
			time.Sleep(13 * time.Hour)
			objects, err := remote.NewFS(disk).List(t.Context(), "", "", 9)
			if files, _ := dir.List(); err != nil || len(objects) > 0 || len(files) != want {
				t.Errorf("objects %v, %v; files %v, want %d", objects, err, files, want)
			}
		}
	})
}
