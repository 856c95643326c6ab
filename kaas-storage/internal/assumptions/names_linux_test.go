package assumptions

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func names(dir vfs.Dir) (listed []string) {
	for _, entry := range orPanic(dir.List()) {
		listed = append(listed, entry.Name)
	}
	return listed
}

// A change within one clock tick leaves the directory's times as they were. On FUSE the test resets
// the time. An NFS client also compares the change time, so there the test counts the calls.
func TestAssumptionListingReachesTheServerOnNFS(t *testing.T) {
	run(t, append(fileServers, fuse), func(t *testing.T, s *shared) {
		mkdir := func(dir vfs.Dir, name string) {
			check(dir.Mkdir(name))
			check(os.Chtimes(s.first.path, time.Time{}, time.Unix(1, 0)))
		}
		s.first.do(func(dir vfs.Dir) { mkdir(dir, "a") })
		s.second.do(func(dir vfs.Dir) {
			for range 3 {
				before := nfsCalls("READDIR|READDIRPLUS")
				names(dir)
				if s.is(nfs...) && nfsCalls("READDIR|READDIRPLUS") == before {
					t.Error("a listing came from the cache")
				}
			}
		})
		s.first.do(func(dir vfs.Dir) { mkdir(dir, "b") })
		s.second.do(func(dir vfs.Dir) {
			if listed := names(dir); !slices.Equal(listed, []string{"a", "b"}) {
				t.Errorf("listed %v, want a and b", listed)
			}
		})
	})
}

// The second machine's last call is a rename, after which it asks for a directory delegation. It
// gets that together with the news of the first machine's changes. The first reply to a listing
// corrects only the names in it, so the directory is several times as large.
func TestAssumptionListingRefreshesNamesOnNFS(t *testing.T) {
	const changes, others = 6, 600
	run(t, fileServers, func(t *testing.T, s *shared) {
		grant := withholdDelegations(t, s)
		s.first.do(func(dir vfs.Dir) {
			for i := range changes {
				create(dir, fmt.Sprint("replaced", i), nil)
				// A link, or a handle, keeps the replaced file from becoming stale.
				check(os.Link(s.first.file(fmt.Sprint("replaced", i)), s.first.file(fmt.Sprint("link", i))))
			}
		})
		if s.is(nfsd3, nfsd4) { // NFS-Ganesha would not notice changes on its disk
			s.server.do(func(dir vfs.Dir) {
				create(dir, "other", nil)
				for i := range others {
					name := s.server.file(fmt.Sprint(strings.Repeat("x", 240), i))
					check(os.Link(s.server.file("other"), name))
					t.Cleanup(func() { os.Remove(name) })
				}
			})
		}
		s.second.do(func(dir vfs.Dir) {
			for i := range changes {
				orPanic(dir.Stat(fmt.Sprint("replaced", i)))
				if _, err := dir.Stat(fmt.Sprint("created", i)); !errors.Is(err, fs.ErrNotExist) {
					t.Fatal(err)
				}
			}
			check(vfs.WriteFileAtomic(dir, "own", nil))
		})
		s.first.do(func(dir vfs.Dir) {
			for i := range changes {
				check(vfs.WriteFileAtomic(dir, fmt.Sprint("replaced", i), content(100)))
				check(dir.Mkdir(fmt.Sprint("created", i)))
			}
		})
		grant()
		s.second.do(func(dir vfs.Dir) {
			names(dir)
			for i := range changes {
				if _, err := dir.OpenDir(fmt.Sprint("created", i)); err != nil {
					t.Errorf("a listed name is not found: %v", err)
				}
				expectContent(t, "a replaced file", orPanic(vfs.ReadFile(dir, fmt.Sprint("replaced", i), page)), 100)
			}
		})
	})
}

// The second machine's cache says that each of its changes is possible.
func TestAssumptionServerDecidesChangesOfNamesOnNFS(t *testing.T) {
	run(t, append(fileServers, fuse), func(t *testing.T, s *shared) {
		s.first.do(func(dir vfs.Dir) {
			for _, name := range []string{"removed", "renamed", "filled"} {
				check(dir.Mkdir(name))
			}
		})
		s.second.do(func(dir vfs.Dir) {
			names(orPanic(dir.OpenDir("filled")))
			for _, name := range []string{"removed", "renamed", "directory", "file"} {
				dir.Stat(name)
			}
		})
		s.first.do(func(dir vfs.Dir) {
			check(dir.Mkdir("directory"))
			create(dir, "file", nil)
			check(dir.Rmdir("removed"))
			check(dir.Rename("renamed", "moved"))
			check(orPanic(dir.OpenDir("filled")).Mkdir("entry"))
		})
		s.second.do(func(dir vfs.Dir) {
			if err := dir.Mkdir("directory"); !errors.Is(err, fs.ErrExist) {
				t.Errorf("two machines make one directory: %v", err)
			}
			if _, err := dir.Create("file"); !errors.Is(err, fs.ErrExist) {
				t.Errorf("two machines create one file: %v", err)
			}
			if err := dir.Rename("removed", "other"); !vfs.IsGone(err) {
				t.Errorf("a removed directory is renamed: %v", err)
			}
			if err := dir.Rmdir("renamed"); !vfs.IsGone(err) {
				t.Errorf("a renamed directory is removed: %v", err)
			}
			if err := dir.Rmdir("filled"); !errors.Is(err, vfs.ErrNotEmpty) {
				t.Errorf("a directory with an entry is removed: %v", err)
			}
		})
	})
}

// vfs.CheckMounted opens a file to learn whether the server still answers.
func TestAssumptionOpenReachesTheServerOnNFS(t *testing.T) {
	run(t, nfs, func(t *testing.T, s *shared) {
		s.first.do(func(dir vfs.Dir) {
			create(dir, "identity", content(100))
			orPanic(dir.Open("identity"))
			names(dir)
			for range 3 {
				before := nfsCalls("OPEN|OPEN_NOATTR|GETATTR")
				check(vfs.CheckMounted(dir, "identity"))
				if nfsCalls("OPEN|OPEN_NOATTR|GETATTR") == before {
					t.Error("an open was answered from the cache")
				}
			}
		})
	})
}

// NFS only renames a file that is still open, and its directory then cannot be removed.
func TestAssumptionClosedFileIsRemovedAtOnceOnNFS(t *testing.T) {
	run(t, fileServers, func(t *testing.T, s *shared) {
		s.first.do(func(dir vfs.Dir) {
			check(dir.Mkdir("partition"))
			partition := orPanic(dir.OpenDir("partition"))
			create(partition, "f", content(page))
			orPanic(vfs.ReadFile(partition, "f", page))
			check(partition.Remove("f"))
			check(dir.Rmdir("partition"))
		})
	})
}

// The rig mounts NFSv3 without a lock manager.
func TestAssumptionLockExcludesOtherMachinesOnNFS(t *testing.T) {
	run(t, []kind{nfsd4, ganesha, ceph}, func(t *testing.T, s *shared) {
		var file vfs.File
		expectLock := func(want bool) {
			if got := orPanic(vfs.TryLock(file)); got != want {
				t.Errorf("got the lock: %t, want %t", got, want)
			}
		}
		s.first.do(func(dir vfs.Dir) {
			file = orPanic(dir.Create("f"))
			expectLock(true)
		})
		s.second.do(func(dir vfs.Dir) {
			file = orPanic(dir.OpenWrite("f"))
			expectLock(false)
		})
		s.first.do(func(vfs.Dir) { check(file.Close()) })
		s.second.do(func(vfs.Dir) { expectLock(true) })
	})
}

// The client caches the server's refusal, and must forget it when the mode changes.
func TestAssumptionUnfinishedFileOpensOnNFS(t *testing.T) {
	run(t, fileServers, func(_ *testing.T, s *shared) {
		s.first.do(func(vfs.Dir) { check(os.WriteFile(s.first.path+"/unfinished", nil, 0)) })
		s.second.do(func(dir vfs.Dir) { check(orPanic(dir.Open("unfinished")).Close()) })
	})
}
