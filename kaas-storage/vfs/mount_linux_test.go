//go:build !kaas_portable

package vfs

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// openAs opens a real directory that mountinfo calls something else.
func openAs(t *testing.T, root, line string) Dir {
	t.Helper()
	key := openRoot(t, root).mount.key
	mountinfo := filepath.Join(t.TempDir(), "mountinfo")
	if err := os.WriteFile(mountinfo, fmt.Appendf(nil, "%s 1 %s / /data rw - %s\n", key.id, key.device, line), 0o600); err != nil {
		t.Fatal(err)
	}
	fsys, err := openOS(root, CheckAuto, mountinfo)
	if err != nil {
		t.Fatal(err)
	}
	defer fsys.Close()
	if mount := fsys.(*osFS).root.mount; mount.trust != nil {
		mount.trust = &readTrust{cacheEvidence: new(cacheEvidence)} // whatever this machine's kernel is
	}
	dir, err := fsys.OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	return dir
}

// recordFlags collects the flags of each openat and statx on the mount of dir.
func recordFlags(dir Dir) (opens, stats *[]int) {
	opens, stats = new([]int), new([]int)
	mount := dir.(*osDir).handle.mount
	mount.openat = func(fd int, path string, flags int, mode uint32) (int, error) {
		*opens = append(*opens, flags)
		return unix.Openat(fd, path, flags, mode)
	}
	mount.Statx = func(fd int, path string, flags, mask int, stat *unix.Statx_t) error {
		*stats = append(*stats, flags)
		return unix.Statx(fd, path, flags, mask, stat)
	}
	return opens, stats
}

func requireOneForcedStat(t *testing.T, stats []int) {
	t.Helper()
	if len(stats) != 1 || stats[0]&unix.AT_STATX_FORCE_SYNC == 0 {
		t.Errorf("statx with flags %#x, want one that is forced", stats)
	}
}

func TestSizeAsksTheServer(t *testing.T) {
	dir := openAs(t, t.TempDir(), "nfs filer:/ rw,vers=3,hard")
	file, err := dir.Create("f")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	_, stats := recordFlags(dir)
	if _, err := file.Size(); err != nil {
		t.Fatal(err)
	}
	requireOneForcedStat(t, *stats)
}

func TestListDropsTheCachedListingOfASharedMount(t *testing.T) {
	for line, want := range map[string]int{
		"nfs filer:/ rw,vers=3,hard":    1,
		"nfs4 filer:/ rw,vers=4.1,hard": 1,
		"fuse.glusterfs filer:kaas rw":  1,
		"ext4 /dev/vda rw":              0,
	} {
		dir, drops := openAs(t, t.TempDir(), line), 0
		dir.(*osDir).handle.mount.fadvise = func(_ int, offset, length int64, advice int) error {
			if offset == 0 && length == 0 && advice == unix.FADV_DONTNEED {
				drops++
			}
			return nil
		}
		if _, err := dir.List(); err != nil || drops != want {
			t.Errorf("%s: dropped %d times, want %d: %v", line, drops, want, err)
		}
	}
}

// On a local disk and on hard NFS a check only reads; the other checks write the claim's times.
func TestClaimsUseTheCheckOfTheirMount(t *testing.T) {
	for line, want := range map[string]ClaimCheck{
		"ext4 /dev/vda rw":                 CheckStatx,
		"nfs4 filer:/ rw,vers=4.1,hard":    CheckStatx,
		"nfs4 filer:/ rw,vers=4.1,softerr": CheckSetattr,
		"fuse.mfs master:9421 rw":          CheckSetxattr,
	} {
		t.Run(line, func(t *testing.T) {
			root := t.TempDir()
			dir := openAs(t, root, line)
			if err := errors.Join(dir.Mkdir("c"), unix.Utimes(root+"/c", make([]unix.Timeval, 2))); err != nil {
				t.Fatal(err)
			}
			claim, err := dir.OpenClaim("c")
			if err != nil {
				t.Fatal(err)
			}
			defer claim.Close()
			if d, _ := Describe(claim); d.Check != want {
				t.Errorf("check %v, want %v", d.Check, want)
			}
			opens, stats := recordFlags(dir)
			wantOpens := map[ClaimCheck]int{CheckSetxattr: 1}[want] // an O_PATH handle takes no attribute
			if err := claim.Check(); err != nil || len(*opens) != wantOpens {
				t.Fatalf("%v, %d opens", err, len(*opens))
			}
			requireOneForcedStat(t, *stats)
			if entry, err := dir.Stat("c"); err != nil || (entry.ModTime.Unix() != 0) != (want != CheckStatx) {
				t.Errorf("time of the claim after a check: %v, %v", entry.ModTime, err)
			}
			if err := dir.Rmdir("c"); err != nil { // all that an earlier release does to a claim
				t.Fatal(err)
			}
			if err := claim.Check(); !errors.Is(err, ErrUnlinked) {
				t.Errorf("after the removal: %v", err)
			}
		})
	}
}

func TestUnreadableMountinfoMeansTheStrongestCheck(t *testing.T) {
	fsys, err := openOS(t.TempDir(), CheckAuto, "/no/mountinfo")
	if err != nil {
		t.Fatal(err)
	}
	defer fsys.Close()
	if d, _ := Describe(fsys); d != (Description{Check: strongestCheck}) {
		t.Errorf("%+v", d)
	}
}

func TestMountBehindALink(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink("/proc/self", link); err != nil {
		t.Fatal(err)
	}
	if m := openRoot(t, link).mount.Mount; m.Type != "proc" {
		t.Errorf("%+v", m)
	}
}

func TestClaimOnAMountBelowTheRoot(t *testing.T) {
	claim, err := (&osDir{openRoot(t, "/")}).OpenClaim("proc")
	if err != nil {
		t.Fatal(err)
	}
	defer claim.Close()
	if d, _ := Describe(claim); d.Mount.Type != "proc" || d.Check != strongestCheck {
		t.Errorf("%+v", d)
	}
}

func TestFilesOnNFSAreOpenedDirectAndUsedBuffered(t *testing.T) {
	root := t.TempDir()
	direct, err := os.OpenFile(root+"/direct", os.O_CREATE|os.O_RDWR|unix.O_DIRECT, 0o600)
	if err != nil {
		t.Skipf("no O_DIRECT in the directory of temporary files: %v", err)
	}
	direct.Close()
	const nfs = "nfs4 filer:/ rw,vers=4.1,hard"
	dir := openAs(t, root, nfs)
	for _, open := range []func(string) (File, error){dir.Create, dir.OpenWrite, dir.Open} {
		opens, _ := recordFlags(dir)
		file, err := open("f")
		if err != nil {
			t.Fatal(err)
		}
		if len(*opens) != 1 || (*opens)[0]&unix.O_DIRECT == 0 {
			t.Errorf("opened with flags %#x", *opens)
		}
		if flags, err := unix.FcntlInt(file.OSFile().Fd(), unix.F_GETFL, 0); err != nil || flags&unix.O_DIRECT != 0 {
			t.Errorf("flags %#x, %v", flags, err)
		}
		file.Close()
	}
	if err := dir.Mkdir("d"); err != nil {
		t.Fatal(err)
	}
	if _, err := dir.Open("d"); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("a directory as a file: %v", err)
	}
}

func TestUsageSaturates(t *testing.T) {
	for name, c := range map[string]struct {
		stat unix.Statfs_t
		want Usage
	}{
		"ordinary":         {unix.Statfs_t{Frsize: 4096, Bsize: 1 << 20, Blocks: 10, Bavail: 3}, Usage{Total: 40960, Free: 12288}},
		"inodes":           {unix.Statfs_t{Files: 10, Ffree: 3}, Usage{Inodes: 10, FreeInodes: 3}},
		"inodes of CephFS": {unix.Statfs_t{Files: 10, Ffree: math.MaxUint64}, Usage{}},
		"no frsize":        {unix.Statfs_t{Bsize: 512, Blocks: 10, Bavail: 3}, Usage{Total: 5120, Free: 1536}},
		"2^63 bytes":       {unix.Statfs_t{Frsize: 1 << 20, Blocks: 1 << 43, Bavail: 1<<43 - 1}, Usage{Total: math.MaxInt64, Free: 1<<63 - 1<<20}},
		"2^64 bytes":       {unix.Statfs_t{Frsize: 1 << 20, Blocks: 1 << 44, Bavail: 1 << 44}, Usage{Total: math.MaxInt64, Free: math.MaxInt64}},
		"all ones":         {unix.Statfs_t{Frsize: 4096, Blocks: math.MaxUint64, Bavail: math.MaxUint64}, Usage{Total: math.MaxInt64, Free: math.MaxInt64}},
	} {
		if got := usageOf(&c.stat); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestNoSpaceIsReservedOnNetworkFileSystems(t *testing.T) {
	for _, line := range []string{"nfs4 filer:/ rw,vers=4.2,hard", "ceph mon:/ rw", "fuse.juicefs jfs rw"} {
		root := t.TempDir()
		file, err := openAs(t, root, line).Create("f")
		if err != nil {
			t.Skipf("no O_DIRECT in the directory of temporary files: %v", err)
		}
		extended, reserved := file.(Extender).Extend(0, 1<<20), file.(Preallocator).Preallocate(0, 1<<20)
		if !errors.Is(extended, ErrNoPreallocation) || !errors.Is(reserved, ErrNoPreallocation) {
			t.Errorf("%s: Extend: %v; Preallocate: %v", line, extended, reserved)
		}
		var stat unix.Stat_t
		if err := errors.Join(file.Close(), unix.Stat(root+"/f", &stat)); err != nil || stat.Size != 0 {
			t.Errorf("%s: size %d, %v", line, stat.Size, err)
		}
	}
}
