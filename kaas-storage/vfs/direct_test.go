package vfs_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// shortFile reports a size that its reads do not reach, as when a client's two caches disagree.
type shortFile struct{ vfs.File }

func (shortFile) Name() string                              { return "f" }
func (shortFile) Size() (int64, error)                      { return 100, nil }
func (f shortFile) Cache() vfs.Cache                        { return f }
func (shortFile) Drop(int64) bool                           { return false }
func (shortFile) ReadDirect(p []byte, _ int64) (int, error) { return min(len(p), 99), io.EOF }

func TestDirectRefusesAReadThatEndsBeforeTheSize(t *testing.T) {
	if size, err := vfs.Direct(shortFile{}).Size(); err == nil {
		t.Errorf("size %d", size)
	}
}

func TestDirectReadsPastAStaleCache(t *testing.T) {
	for _, c := range []struct{ seen, size int }{{0, 0}, {0, 1}, {100, 200}, {4096, 8192}, {20_000, 24_096}, {100, 9 << 20}} {
		var looks bool
		stale := func() bool { return looks }
		server := fileserver.New(fileserver.Policy{OldSize: stale, OldPage: stale})
		writer, _ := server.Client("writer").Process("p").OpenDir(".")
		// A wrapper must not hide the cache.
		reader, _ := faultfs.NewFault(server.Client("reader").Process("p"), func(vfs.Op) error { return nil }).OpenDir(".")
		want := make([]byte, c.size)
		rand.NewChaCha8([32]byte{}).Read(want)
		file, _ := writer.Create("f")
		file.WriteAt(want[:c.seen], 0)
		looks = true
		file.WriteAt(want[c.seen:], int64(c.seen))

		if got, err := vfs.ReadFile(reader, "f", 1<<30); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%+v: read %d bytes: %v", c, len(got), err)
		}
		cached, _ := reader.Open("f")
		if size, _ := cached.Size(); size != int64(c.seen) {
			t.Errorf("%+v: the cached size is %d", c, size)
		}
		half := make([]byte, c.size+1)
		if n, err := vfs.Direct(cached).ReadAt(half, int64(c.size/2)); !errors.Is(err, io.EOF) || !bytes.Equal(half[:n], want[c.size/2:]) {
			t.Errorf("%+v: read %d bytes of the second half: %v", c, n, err)
		}
	}
}
