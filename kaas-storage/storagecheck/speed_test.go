package storagecheck

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// sized reports another free space than its file system has.
type sized struct {
	vfs.FS
	usage vfs.Usage
}

func (s sized) Usage() (vfs.Usage, error) { return s.usage, nil }

// below is a directory of a file system, as a file system.
type below struct {
	vfs.FS
	path string
}

func (b below) OpenDir(path string) (vfs.Dir, error) {
	return b.FS.OpenDir(filepath.ToSlash(filepath.Join(b.path, path)))
}
func (b below) MkdirAll(path string) error { return b.FS.MkdirAll(b.path + "/" + path) }
func (below) Close() error                 { return nil }

func speedSide(disk vfs.FS, usage vfs.Usage) side {
	s := sideOf(sized{disk, usage}, "a", vfs.Mount{Type: "ext4"})
	s.openBelow = func(path string) (vfs.FS, error) { return below{s.disk, path}, nil }
	return s
}

// runSpeed runs both sides in virtual time, where a sync takes 10 ms. It requires that nothing is left.
func runSpeed(t *testing.T, usage vfs.Usage, progress func(line string, cancel func()), hook vfs.Hook) (r report, err error) {
	t.Helper()
	memory := vfs.NewMem(0)
	both := speedSide(faultfs.NewFault(memory, func(op vfs.Op) error {
		if op.Kind == vfs.OpSync && !op.After {
			time.Sleep(10 * time.Millisecond)
		}
		if hook == nil {
			return nil
		}
		return hook(op)
	}), usage)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := testOptions()
	o.Speed = true
	var out bytes.Buffer
	err = runBoth(ctx, o, both, both, &out, writerFunc(func(line string) {
		if progress != nil {
			progress(line, cancel)
		}
	}))
	requireEmpty(t, memory)
	if err := json.Unmarshal(out.Bytes(), &r); err != nil || r.Speed == nil || r.Verdict != verdictSafe {
		t.Fatalf("%v: %s", err, &out)
	}
	return r, err
}

type writerFunc func(string)

func (f writerFunc) Write(p []byte) (int, error) {
	f(string(p))
	return len(p), nil
}

// small has the least space and inodes that suffice.
func small() vfs.Usage {
	return vfs.Usage{Total: 1 << 30, Free: 4 * minSpeedBytes, Inodes: 1 << 20, FreeInodes: 4 * 40 * partitionInodes}
}

func TestSpeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var written atomic.Int64
		r, err := runSpeed(t, small(), nil, func(op vfs.Op) error {
			if (op.Kind == vfs.OpWriteAt || op.Kind == vfs.OpWriteVec) && op.After && !strings.Contains(op.Path+op.Name, "calls.") {
				written.Add(op.Size)
			}
			return nil
		})
		s := r.Speed
		if err != nil || len(s.Produce) != 2 || s.Produce[1].Partitions != 40 || s.FailoverPartitions != 40 {
			t.Fatalf("%v: %+v", err, s)
		}
		// A record waits for the running sync, and then for its own.
		if l := s.Produce[0]; l.P50 < 10 || l.P99 > 30 {
			t.Errorf("latency: %+v", l)
		}
		if s.CallsPerSecond != workers*100 || s.WriteMBPerSecond <= 0 || s.ColdReadMBPerSecond <= 0 || s.FailoverSeconds < 0.25 {
			t.Errorf("%+v", s)
		}
		if written.Load() > s.MaxBytes || written.Load() < s.MaxBytes/4 {
			t.Errorf("%d bytes were written, of at most %d", written.Load(), s.MaxBytes)
		}
	})
}

func TestInterruptedSpeedLeavesNothing(t *testing.T) {
	for _, phase := range []string{"1/", "3/", "4/", "6/"} {
		synctest.Test(t, func(t *testing.T) {
			r, err := runSpeed(t, small(), func(line string, cancel func()) {
				if strings.Contains(line, phase) {
					time.AfterFunc(15*time.Millisecond, cancel)
				}
			}, nil)
			if !errors.Is(err, context.Canceled) || r.Speed.Error == "" {
				t.Errorf("phase %s: %v, %+v", phase, err, r.Speed)
			}
		})
	}
}

func TestSpeedWithoutSpace(t *testing.T) {
	quota := func(op vfs.Op) error {
		if (op.Kind == vfs.OpWriteAt || op.Kind == vfs.OpWriteVec) && op.Size >= streamBatchBytes && strings.Contains(op.Path, speedDir) {
			return syscall.EDQUOT
		}
		return nil
	}
	for want, c := range map[string]struct {
		usage vfs.Usage
		hook  vfs.Hook
	}{
		"needs 135 MB of free space": {usage: vfs.Usage{Total: 1 << 30, Free: 100 << 20}},
		"needs 2048 free inodes":     {usage: vfs.Usage{Total: 1 << 30, Free: 1 << 30, Inodes: 1000, FreeInodes: 1000}},
		"write throughput: ":         {small(), quota},
	} {
		synctest.Test(t, func(t *testing.T) {
			if r, err := runSpeed(t, c.usage, nil, c.hook); err == nil || errors.Is(err, ErrUnsafe) || !strings.Contains(r.Speed.Error, want) {
				t.Errorf("%v, want %q", err, want)
			}
		})
	}
}

func TestSpeedOnDiskTouchesOnlyItsDirectory(t *testing.T) {
	if runtime.GOOS != "linux" || testtier.Short() {
		t.Skip("needs Linux, and seconds of real time")
	}
	dir := t.TempDir()
	s, err := openSide(dir, vfs.CheckAuto)
	if err != nil {
		t.Fatal(err)
	}
	defer s.disk.Close()
	s.disk = sized{s.disk, small()}
	var result speed
	if err := measureSpeed(t.Context(), s, s, "work", io.Discard, &result); err != nil || result.ColdReadMBPerSecond == 0 || result.Produce[0].CallsPerSecond == 0 {
		t.Errorf("%v: %+v", err, result)
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("the volume has %v", entries)
	}
}
