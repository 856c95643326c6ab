package assumptions

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const leasesSwitch = "/proc/sys/fs/leases-enable"

// delegated reports, on the server, whether a client has a delegation of a name.
func delegated(server *machine, name string) bool {
	inode := orPanic(os.Stat(server.file(name))).Sys().(*syscall.Stat_t).Ino
	return regexp.MustCompile(fmt.Sprintf(`DELEG .*:%d `, inode)).Match(orPanic(os.ReadFile("/proc/locks")))
}

// withholdDelegations makes nfsd grant none until grant is called, as it does for up to a minute
// after a recall.
func withholdDelegations(t *testing.T, s *shared) (grant func()) {
	if !s.is(nfsd4) {
		return func() {}
	}
	before := shell(t, "server", "cat "+leasesSwitch+"; echo 0 >"+leasesSwitch)
	grant = sync.OnceFunc(func() { shell(t, "server", "echo "+before+" >"+leasesSwitch) })
	t.Cleanup(grant)
	return grant
}

// needDelegations skips a test if the rig has switched them off.
func needDelegations(t *testing.T) {
	if shell(t, "server", "cat "+leasesSwitch) == "0" {
		t.Skip("the server grants no delegations")
	}
}

func TestAssumptionFilesAreNotDelegatedOnNFS(t *testing.T) {
	run(t, []kind{nfsd4}, func(t *testing.T, s *shared) {
		needDelegations(t)
		s.second.do(func(dir vfs.Dir) {
			for _, name := range []string{"read", "written", "plain"} {
				create(dir, name, content(100))
			}
		})
		s.first.do(func(dir vfs.Dir) {
			store(orPanic(dir.Create("created")), content(100))
			store(orPanic(dir.OpenWrite("written")), content(200))
			readAll(orPanic(dir.Open("read")))
			orPanic(os.Open(s.first.file("plain")))
		})
		s.server.do(func(vfs.Dir) {
			for _, name := range []string{"created", "written", "read"} {
				if delegated(s.server, name) {
					t.Errorf("the file %q is delegated, so a failover would wait for the lease", name)
				}
			}
			if !delegated(s.server, "plain") {
				t.Error("a plain open gets no delegation either, so the test shows nothing")
			}
		})
	})
}

// expire makes nfsd forget a client at once, as it does after a lease without a renewal.
func expire(vm string) {
	address := `"10.77.0.1` + strings.TrimPrefix(vm, "c") + ":"
	for _, client := range orPanic(filepath.Glob("/proc/fs/nfsd/clients/*")) {
		if strings.Contains(string(orPanic(os.ReadFile(client+"/info"))), address) {
			check(os.WriteFile(client+"/ctl", []byte("expire\n"), 0))
			return
		}
	}
	panic("nfsd does not know " + vm)
}

// The second machine believes that it still has a delegation, because another program has read the
// file. Its next call to the server is for the file's size.
func TestAssumptionRevokedDelegationHidesNoBytesOnNFS(t *testing.T) {
	run(t, []kind{nfsd4}, func(t *testing.T, s *shared) {
		needDelegations(t)
		var unsynced vfs.File
		s.first.do(func(dir vfs.Dir) { create(dir, "f", content(100)) })
		s.second.do(func(dir vfs.Dir) {
			unsynced = orPanic(dir.Create("unsynced"))
			orPanic(unsynced.WriteAt(content(page), 0))
			orPanic(os.ReadFile(s.second.file("f")))
			orPanic(vfs.ReadFile(dir, "f", mib))
		})
		s.server.do(func(vfs.Dir) {
			if !delegated(s.server, "f") {
				t.Error("a plain open gets no delegation, so the test shows nothing")
			}
			expire(s.second.vm)
		})
		s.first.do(func(dir vfs.Dir) { store(orPanic(dir.OpenWrite("f")), content(2*page)) })
		s.second.do(func(dir vfs.Dir) {
			expectContent(t, "the grown file", orPanic(vfs.ReadFile(dir, "f", mib)), 2*page)
			if unsynced.Sync() == nil {
				expectContent(t, "a file that is synced afterwards", orPanic(vfs.ReadFile(dir, "unsynced", page)), page)
			}
		})
	})
}

// The second machine believes that it still has delegations of the directory and of a file. Its next
// call to the server is for a listing.
func TestAssumptionRevokedDelegationHidesNoNamesOnNFS(t *testing.T) {
	run(t, []kind{nfsd4}, func(t *testing.T, s *shared) {
		needDelegations(t)
		s.second.do(func(dir vfs.Dir) {
			check(vfs.WriteFileAtomic(dir, "replaced", nil))
			check(os.Link(s.second.file("replaced"), s.second.file("link")))
			names(dir)
			dir.Stat("created")
			orPanic(os.ReadFile(s.second.file("replaced")))
		})
		s.server.do(func(vfs.Dir) { expire(s.second.vm) })
		s.first.do(func(dir vfs.Dir) {
			check(vfs.WriteFileAtomic(dir, "replaced", content(100)))
			create(dir, "created", content(100))
		})
		s.second.do(func(dir vfs.Dir) {
			if listed := names(dir); !slices.Contains(listed, "created") {
				t.Errorf("listed %v, without the new file", listed)
			}
			for _, name := range []string{"replaced", "created"} {
				expectContent(t, name, orPanic(vfs.ReadFile(dir, name, page)), 100)
			}
		})
	})
}
