package assumptions

import (
	"errors"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/readahead"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The second machine has an old size of each file, and has pinned zeros in place of its last page.
func TestAssumptionDirectReadsReachTheServerOnNFS(t *testing.T) {
	sizes := []struct{ old, new int }{{0, 100}, {100, 100}, {100, 200}, {page, 2 * page}, {page + 1, 3*mib + 1}, {mib, mib + 1}}
	run(t, everywhere, func(t *testing.T, s *shared) {
		files := make([]vfs.File, len(sizes))
		s.first.do(func(dir vfs.Dir) {
			for i, size := range sizes {
				create(dir, fmt.Sprint(i), make([]byte, size.old))
			}
		})
		s.second.do(func(dir vfs.Dir) {
			for i, size := range sizes {
				files[i] = orPanic(dir.Open(fmt.Sprint(i)))
				if len(readAll(files[i])) > 0 {
					pin(files[i], size.old-1)
				}
			}
		})
		s.first.do(func(dir vfs.Dir) {
			for i, size := range sizes {
				store(orPanic(dir.OpenWrite(fmt.Sprint(i))), content(size.new))
			}
		})
		s.second.do(func(dir vfs.Dir) {
			for i, size := range sizes {
				if kept := orPanic(files[i].Size()); s.is(fuseWriteBack) && kept != int64(size.old) {
					t.Errorf("%v: the kernel no longer keeps the first size, and reports %d", size, kept)
				}
				expectContent(t, fmt.Sprint("the old handle of ", size), readAll(vfs.Direct(files[i])), size.new)
				expectContent(t, fmt.Sprint("a new handle of ", size), orPanic(vfs.ReadFile(dir, fmt.Sprint(i), 4*mib)), size.new)
			}
		})
		if s.is(fuseWriteBack) {
			s.server.do(func(dir vfs.Dir) {
				for i, size := range sizes {
					expectContent(t, fmt.Sprint("after fallocate, ", size), readAll(orPanic(dir.Open(fmt.Sprint(i)))), size.new)
				}
			})
		}
	})
}

// Without fallocate, a read that the kernel limits by its old size fails instead of ending early.
func TestAssumptionLimitedReadIsNoticedOnNFS(t *testing.T) {
	sizes := []struct{ old, new int }{{0, 100}, {page, 3 * mib}, {mib, mib + 1}}
	run(t, []kind{fuseNoFallocate}, func(t *testing.T, s *shared) {
		s.first.do(func(dir vfs.Dir) {
			for i, size := range sizes {
				create(dir, fmt.Sprint(i), content(size.old))
			}
		})
		s.second.do(func(dir vfs.Dir) {
			for i := range sizes {
				readAll(orPanic(dir.Open(fmt.Sprint(i))))
			}
		})
		s.first.do(func(dir vfs.Dir) {
			for i, size := range sizes {
				store(orPanic(dir.OpenWrite(fmt.Sprint(i))), content(size.new))
			}
		})
		s.second.do(func(dir vfs.Dir) {
			for i, size := range sizes {
				if data, err := vfs.ReadFile(dir, fmt.Sprint(i), 4*mib); !errors.Is(err, vfs.ErrStaleSize) {
					check(err)
					expectContent(t, fmt.Sprint(size), data, size.new)
				}
			}
		})
	})
}

// A backup program has read the log on the machine that then takes it over.
func TestAssumptionTakeoverFindsTheEndOnNFS(t *testing.T) {
	const records = 6
	run(t, everywhere, func(t *testing.T, s *shared) {
		var log *storage.Log
		appendRecords := func(from, to int) {
			for i := from; i < to; i++ {
				orPanic(log.Append(t.Context(), storage.Record{Value: content(1000 * i)}))
			}
		}
		s.first.do(func(vfs.Dir) {
			log = orPanic(storage.OpenLog(t.Context(), s.first.filesystem, "log"))
			appendRecords(0, records/2)
		})
		s.second.do(func(dir vfs.Dir) {
			partition := orPanic(dir.OpenDir("log"))
			for _, entry := range orPanic(partition.List()) {
				if !entry.IsDir {
					orPanic(os.ReadFile(s.second.file("log/" + entry.Name)))
				}
			}
		})
		s.first.do(func(vfs.Dir) { appendRecords(records/2, records) })
		s.second.do(func(vfs.Dir) {
			log = orPanic(storage.OpenLog(t.Context(), s.second.filesystem, "log"))
			if _, end := log.Bounds(); end != records {
				t.Fatalf("the new leader has %d of %d acknowledged records", end, records)
			}
			for i := range records {
				expectContent(t, fmt.Sprint("record ", i), orPanic(log.Get(t.Context(), int64(i))).Value, 1000*i)
			}
		})
	})
}

// cachedSize makes the kernel use large folios where it can.
const cachedSize = 2*mib + 100

func TestAssumptionDroppedPagesAreReadAgainOnNFS(t *testing.T) {
	run(t, everywhere, func(t *testing.T, s *shared) {
		var file vfs.File
		s.first.do(func(dir vfs.Dir) { create(dir, "f", make([]byte, cachedSize)) })
		s.second.do(func(dir vfs.Dir) {
			file = orPanic(dir.Open("f"))
			readAll(file)
		})
		s.first.do(func(dir vfs.Dir) {
			file = orPanic(dir.OpenWrite("f"))
			store(file, content(cachedSize))
			check(file.Close())
		})
		s.second.do(func(vfs.Dir) {
			// The first drop has the old pages to remove, unless the client has noticed the change.
			for range 2 {
				if !dropsSoon(vfs.CacheOf(file)) {
					t.Fatal("unused pages were not dropped, so fetches would do without sendfile")
				}
				if pages := cacheOf(t, file).Cache; pages != 0 {
					t.Errorf("%d pages have stayed", pages)
				}
				expectContent(t, "sendfile", send(file, cachedSize), cachedSize)
				expectContent(t, "read", readAll(file), cachedSize)
			}
		})
	})
}

// dropsSoon repeats a drop, because the kernel can still hold a page whose read or write has just
// ended. The engine tries once, and then reads directly.
func dropsSoon(cache vfs.Cache) bool {
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		if cache.Drop(cachedSize) {
			return true
		}
	}
	return false
}

// send returns what sendfile gets of a file.
func send(file vfs.File, size int) []byte {
	sink := os.NewFile(uintptr(orPanic(unix.MemfdCreate("sink", 0))), "sink")
	defer sink.Close()
	orPanic(unix.Sendfile(int(sink.Fd()), int(file.OSFile().Fd()), new(int64), size))
	return orPanic(io.ReadAll(io.NewSectionReader(sink, 0, int64(size))))
}

// mincore tells the truth only to a user who owns the file or may write it. To any other it must
// report all pages as cached, and never as absent.
func TestAssumptionMincoreSeesPagesThatStayOnNFS(t *testing.T) {
	files := map[string]struct{ writable bool }{"own": {true}, "writable": {true}, "read-only": {false}}
	run(t, append(fileServers, fuse), func(t *testing.T, s *shared) {
		s.second.user = brokerUser + 1
		s.first.do(func(dir vfs.Dir) {
			create(dir, "read-only", content(cachedSize))
			create(dir, "writable", content(cachedSize))
			check(os.Chmod(s.first.file("writable"), 0o666))
		})
		s.second.do(func(dir vfs.Dir) {
			create(dir, "own", content(cachedSize))
			for name, access := range files {
				file := orPanic(dir.Open(name))
				cache := vfs.CacheOf(file)
				readAll(file)
				mapping := pin(file, mib+page)
				if cache.Drop(cachedSize) {
					t.Errorf("%s: a mapped page counts as dropped", name)
				}
				check(unix.Munmap(mapping))

				readEnd, writeEnd, err := os.Pipe()
				check(err)
				orPanic(unix.Splice(int(file.OSFile().Fd()), new(int64(cachedSize-1)), int(writeEnd.Fd()), nil, 1, 0))
				// CephFS splices a copy while it may not cache the file.
				if cache.Drop(cachedSize) && cacheOf(t, file).Cache > 0 {
					t.Errorf("%s: a page that is being sent counts as dropped", name)
				}
				check(errors.Join(readEnd.Close(), writeEnd.Close()))

				if access.writable && !dropsSoon(cache) {
					t.Errorf("%s: the drop is not confirmed, so fetches would do without sendfile", name)
				}
			}
		})
	})
}

// The kernel's own read-ahead would make a call for each 128 KiB.
func TestAssumptionPrefetchReadsInLargeCallsOnNFS(t *testing.T) {
	const size = 4 * mib
	run(t, nfs, func(t *testing.T, s *shared) {
		name := logdir.SegmentName{Epoch: 1, Suffix: logdir.LogSuffix}
		s.first.do(func(dir vfs.Dir) { create(dir, name.String(), content(size)) })
		s.second.do(func(dir vfs.Dir) {
			log := &segment.New(dir, name.Base, name.Epoch, segment.FileInherited).Log
			file := orPanic(log.Acquire())
			before := nfsCalls("READ|READ_PLUS")
			for at := int64(0); at < size; at += readahead.ChunkBytes {
				log.Prefetch(at, readahead.ChunkBytes)
			}
			if calls := nfsCalls("READ|READ_PLUS") - before; calls > size/readahead.ChunkBytes {
				t.Errorf("%d calls have read %d bytes", calls, size)
			}
			if pages := cacheOf(t, file).Cache; pages != size/page {
				t.Errorf("%d of %d pages are cached", pages, size/page)
			}
		})
	})
}
