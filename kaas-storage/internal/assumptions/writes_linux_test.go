package assumptions

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A small sync is one stable WRITE, and a large one several WRITEs and a COMMIT. A plain open gets a
// write delegation, as the files of kaas do when the server restarts.
func TestAssumptionSyncReachesTheServersDiskOnNFS(t *testing.T) {
	sizes := map[string]int{"small": 100, "large": 2 * mib, "delegated": 100}
	run(t, nfs, func(t *testing.T, s *shared) {
		s.first.do(func(dir vfs.Dir) {
			orPanic(os.Create(s.first.file("delegated")))
			for name, size := range sizes {
				open := dir.Create
				if name == "delegated" {
					open = dir.OpenWrite
				}
				file := orPanic(open(name))
				orPanic(file.WriteAt(content(size), 0))
				if cacheOf(t, file).Cache == 0 {
					t.Errorf("%s: writes bypass the page cache, although O_DIRECT was cleared", name)
				}
				check(file.Sync())
			}
		})
		s.server.do(func(dir vfs.Dir) {
			for name, size := range sizes {
				// An open recalls the delegation, and so would fetch the bytes.
				if stored := orPanic(dir.Stat(name)).Size; stored != int64(size) {
					t.Fatalf("%s: the server has %d of %d synced bytes", name, stored, size)
				}
				file := orPanic(dir.Open(name))
				if cache := cacheOf(t, file); cache.Dirty+cache.Writeback > 0 {
					t.Errorf("%s: synced bytes are not on the server's disk: %+v", name, cache)
				}
				expectContent(t, name, readAll(file), size)
			}
		})
	})
}

// fill takes all free space of the machine's file system, until the file is closed.
func fill(m *machine) *os.File {
	ballast := orPanic(os.OpenFile(m.path, unix.O_TMPFILE|os.O_WRONLY, 0o600))
	var usage unix.Statfs_t
	check(unix.Statfs(m.path, &usage))
	for size, end := int64(usage.Bfree)*page, int64(0); size >= page; {
		err := unix.Fallocate(int(ballast.Fd()), 0, end, size)
		if errors.Is(err, unix.ENOSPC) {
			size /= 2
			continue
		}
		check(err)
		end += size
	}
	return ballast
}

// The server refuses a write-back that another call has started, and has space again at the sync.
// The writer's handle must still get the error, or the bytes must have been sent again.
func TestAssumptionLostWriteIsReportedOnNFS(t *testing.T) {
	const size = mib
	flushers := map[string]func(dir vfs.Dir, name string){
		"statx": func(dir vfs.Dir, name string) { dir.Stat(name) },
		"drop":  func(dir vfs.Dir, name string) { vfs.CacheOf(orPanic(dir.Open(name))).Drop(size) },
		"close": func(dir vfs.Dir, name string) { orPanic(dir.OpenWrite(name)).Close() },
		"sync":  func(dir vfs.Dir, name string) { orPanic(dir.Open(name)).Sync() },
	}
	run(t, append(nfs, fuseWriteBack), func(t *testing.T, s *shared) {
		var ballast *os.File
		files, errs := map[string]vfs.File{}, map[string]error{}
		s.first.do(func(dir vfs.Dir) {
			for name := range flushers {
				files[name] = orPanic(dir.Create(name))
			}
			orPanic(s.first.filesystem.Usage())
		})
		s.server.do(func(vfs.Dir) { ballast = fill(s.server) })
		s.first.do(func(dir vfs.Dir) {
			if free := orPanic(s.first.filesystem.Usage()).Free; free >= size {
				t.Errorf("statfs shows %d free bytes on a full server", free)
			}
			for name, flush := range flushers {
				_, errs[name] = files[name].WriteAt(content(size), 0)
				flush(dir, name)
			}
		})
		s.server.do(func(vfs.Dir) { check(ballast.Close()) })
		s.first.do(func(dir vfs.Dir) {
			reported := 0
			for name, file := range files {
				switch err := errors.Join(errs[name], file.Sync()); {
				case logdir.IsFull(err):
					reported++
				case err != nil:
					t.Errorf("%s: a full server is reported as %v", name, err)
				default:
					expectContent(t, "synced after a "+name, orPanic(vfs.ReadFile(dir, name, size)), size)
				}
			}
			if reported == 0 {
				t.Error("no write has failed")
			}
		})
	})
}

// Delegated timestamps would let a client set times by its own clock.
func TestAssumptionNewDirectoryHasTheServersTimeOnNFS(t *testing.T) {
	const leap = 24 * time.Hour
	run(t, nfs, func(t *testing.T, s *shared) {
		s.first.do(func(dir vfs.Dir) {
			check(vfs.WriteFileAtomic(dir, "f", nil))
			names(dir)
		})
		t.Cleanup(func() { rig(t, "clock", s.first.vm) })
		shell(t, s.first.vm, fmt.Sprintf("date -s @%d", time.Now().Add(leap).Unix()))
		s.first.do(func(dir vfs.Dir) {
			if reported := orPanic(claim.FileSystemTime(dir)); time.Since(reported) < leap/2 {
				t.Errorf("a new directory has the client's time, %v", reported)
			}
		})
	})
}
