package main

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// Passthrough hides writes from the filer, and must still give the same counts.
func TestCounts(t *testing.T) {
	for _, passthrough := range []bool{false, true} {
		t.Run(fmt.Sprint("passthrough ", passthrough), func(t *testing.T) {
			s, store := &server{calls: map[string]int64{}}, t.TempDir()
			own, other := mountForTest(t, s, store, passthrough), mountForTest(t, s, store, passthrough)
			expect := func(after string, writes, bytes, reads int64) {
				t.Helper()
				s.mu.Lock()
				defer s.mu.Unlock()
				if s.calls["write"] != writes || s.calls["bytes"] != bytes || s.calls["read"] != reads {
					t.Fatalf("after %s: %v; want %d writes of %d bytes, and %d reads", after, s.calls, writes, bytes, reads)
				}
			}
			must := func(_ any, err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			file, err := os.Create(filepath.Join(own, "log"))
			must(nil, err)
			defer file.Close()
			must(file.Write(make([]byte, 100)))
			must(file.Write(make([]byte, 200)))
			must(os.ReadFile(file.Name()))
			expect("writes, and a read through the same mount", 0, 0, 0)
			must(nil, file.Sync())
			must(nil, file.Sync())
			expect("two syncs", 1, 300, 0)
			must(os.ReadFile(filepath.Join(other, "log")))
			expect("a read through another mount", 1, 300, 1)
			must(nil, file.Truncate(0))
			must(nil, file.Sync())
			expect("a truncation", 1, 300, 1)
			must(file.WriteAt(make([]byte, 1<<20+1), 0))
			must(nil, file.Close())
			expect("a close with more than 1 MiB", 3, 300+1<<20+1, 1)
		})
	}
}

func TestOnlyCachedPagesAreFree(t *testing.T) {
	const size = 1 << 20 // half of a mount's cache
	for _, passthrough := range []bool{false, true} {
		t.Run(fmt.Sprint("passthrough ", passthrough), func(t *testing.T) {
			s, store := &server{calls: map[string]int64{}}, t.TempDir()
			own, other := mountForTest(t, s, store, passthrough), mountForTest(t, s, store, passthrough)
			write := func(mount, name string) {
				t.Helper()
				if err := os.WriteFile(filepath.Join(mount, name), make([]byte, size), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			read := func(what, mount, name string, want int64) {
				t.Helper()
				file, err := os.OpenFile(filepath.Join(mount, name), os.O_RDWR, 0) // as Kafka opens a segment
				if err != nil {
					t.Fatal(err)
				}
				defer file.Close()
				_, err = file.ReadAt(make([]byte, size), 0)
				s.mu.Lock()
				defer s.mu.Unlock()
				if got := s.calls["read_bytes"]; err != nil || got != want {
					t.Errorf("%s: %d bytes from the server, want %d: %v", what, got, want, err)
				}
				clear(s.calls)
			}
			write(own, "a")
			write(own, "b")
			read("its own write", own, "b", 0)
			read("another mount's file", other, "b", size)
			read("the same, opened again", other, "b", 0)
			write(own, "b")
			read("the same after a change", other, "b", size)
			read("its own write, evicted", own, "a", size)
		})
	}
}

func mountForTest(t *testing.T, s *server, store string, passthrough bool) string {
	t.Helper()
	point := t.TempDir()
	if err := mount(s, store, point, passthrough, 2<<20); err != nil {
		t.Skipf("needs root and /dev/fuse: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(point, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return point
}

func TestOldWritesAreWrittenBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &server{calls: map[string]int64{}}
		c, stop := newClient(fuse.NewDefaultRawFileSystem(), s, 1<<20), make(chan struct{})
		defer close(stop)
		go c.writeBack(stop)
		expect := func(after time.Duration, writes, bytes int64) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			if s.calls["write"] != writes || s.calls["bytes"] != bytes {
				t.Errorf("%v; want %d writes of %d bytes", s.calls, writes, bytes)
			}
		}
		c.cache.wrote(1, 0, 100)
		expect(20*time.Second, 0, 0)
		c.cache.wrote(1, 100, 100) // the age is that of the first write
		c.cache.wrote(2, 0, 7)
		expect(9*time.Second, 0, 0)
		expect(time.Second, 1, 200)
		c.Flush(nil, &fuse.FlushIn{InHeader: fuse.InHeader{NodeId: 1}}) // nothing is left for a close
		expect(0, 1, 200)
		expect(time.Minute, 2, 207)
	})
}

func TestListingsAreChargedByPage(t *testing.T) {
	for names, want := range map[int]int64{0: 1, 30: 1, 2800: 6} {
		s, store := &server{calls: map[string]int64{}}, t.TempDir()
		for i := range names {
			if err := os.WriteFile(filepath.Join(store, fmt.Sprintf("%020d.00000001.index", i)), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		entries, err := os.ReadDir(mountForTest(t, s, store, false))
		s.mu.Lock()
		// The kernel asks again for names that did not fit the program's buffer.
		if got := s.calls["readdir"]; err != nil || len(entries) != names || got < want || got > want*3/2 {
			t.Errorf("%d of %d names in %d calls, want about %d: %v", len(entries), names, got, want, err)
		}
		s.mu.Unlock()
	}
}
