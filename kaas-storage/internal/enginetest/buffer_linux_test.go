package enginetest_test

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/loopfs"
)

func TestSectionAcrossTheStartOfTheBuffer(t *testing.T) { synctest.Test(t, readAcrossTheBuffer) }

func readAcrossTheBuffer(t *testing.T) {
	disk, err := vfs.OS(t.TempDir())
	must.Succeed(t, err)
	t.Cleanup(func() { _ = disk.Close() })
	f := newFleet(t, unknownMount{disk}, storage.VolumeOptions{}, 1, 1)
	f.restartWithBuffers()
	p := f.logs[0].Partition
	stored, buffered := records(t, strings.Repeat("s", 64<<10), 1, 1), records(t, strings.Repeat("b", bufferPage/2), 1, 1)
	appendDurable(t, p, stored)
	appendDurable(t, p, buffered)
	want := bytes.Join([][]byte{stored, buffered}, nil)
	read := func(size int, sendfile bool) {
		t.Helper()
		section, err := p.Read(0, storage.ReadOptions{MaxBytes: size})
		must.Succeed(t, err)
		defer section.Release()
		got, source := make([]byte, size), section.ReadAt
		if file, _, ok := section.File(); ok != sendfile {
			t.Fatalf("a section of %d bytes has a descriptor: %t", size, ok)
		} else if ok {
			source = file.ReadAt
		}
		if _, err := source(got, 0); err != nil || !bytes.Equal(got, want[:size]) {
			t.Errorf("a section of %d bytes has other content: %v", size, err)
		}
	}
	read(len(stored), true)
	read(len(stored)+1, false)
	read(len(want), false)
	must.Succeed(t, p.Unbind(t.Context()))
	read(len(want), true)
}

func TestFullRealFileSystemLosesNoBufferedRecord(t *testing.T) {
	testtier.Change(t)
	for _, kind := range []string{"tmpfs", "ext4"} {
		t.Run(kind, func(t *testing.T) {
			fs := unknownMount{openLoop(t, loopfs.New(t, kind, 16<<20, 0))}
			// In real time, an idle checkpoint could write the buffers before the volume is full.
			synctest.Test(t, func(t *testing.T) { fillWithBuffers(t, fs) })
		})
	}
}

func TestReserveCoversBuffersOnARealFileSystem(t *testing.T) {
	testtier.Change(t)
	fs := openLoop(t, loopfs.New(t, "ext4", 80<<20, 0))
	synctest.Test(t, func(t *testing.T) { killWithBuffersAndFill(t, fs, 3, 3*time.Second) })
}
