package enginetest_test

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// lenientFS is a file system whose claims and directories are not what they should be. A nil
// function changes nothing.
type lenientFS struct {
	vfs.FS
	check func(truth error) error
	mkdir func(truth func() error) error
	rmdir func(truth func() error) error
}

type lenientDir struct {
	vfs.Dir
	fs lenientFS
}

type lenientClaim struct {
	vfs.Claim
	fs lenientFS
}

func (f lenientFS) OpenDir(path string) (vfs.Dir, error) {
	d, err := f.FS.OpenDir(path)
	return lenientDir{d, f}, err
}

func (d lenientDir) Mkdir(name string) error {
	truth := func() error { return d.Dir.Mkdir(name) }
	if d.fs.mkdir != nil {
		return d.fs.mkdir(truth)
	}
	return truth()
}

func (d lenientDir) Rmdir(name string) error {
	truth := func() error { return d.Dir.Rmdir(name) }
	if d.fs.rmdir != nil {
		return d.fs.rmdir(truth)
	}
	return truth()
}

func (d lenientDir) OpenClaim(name string) (vfs.Claim, error) {
	c, err := d.Dir.OpenClaim(name)
	return lenientClaim{c, d.fs}, err
}

func (c lenientClaim) Check() error {
	err := c.Claim.Check()
	if c.fs.check != nil {
		return c.fs.check(err)
	}
	return err
}

func TestVolumeThatDoesNotFenceIsRefused(t *testing.T) {
	answer := func(err error) func(error) error { return func(error) error { return err } }
	for name, c := range map[string]struct {
		fs   lenientFS
		want error
	}{
		"honest":                   {lenientFS{}, nil},
		"removals are not noticed": {lenientFS{check: answer(nil)}, storage.ErrNotFencing},
		"everything looks removed": {lenientFS{check: answer(vfs.ErrUnlinked)}, storage.ErrNotFencing},
		"checks fail":              {lenientFS{check: answer(syscall.EIO)}, syscall.EIO},
		"a directory is made twice": {lenientFS{mkdir: func(truth func() error) error {
			if err := truth(); !errors.Is(err, fs.ErrExist) {
				return err
			}
			return nil
		}}, storage.ErrNotFencing},
		"directories cannot be made": {lenientFS{mkdir: func(func() error) error { return syscall.EROFS }}, syscall.EROFS},
	} {
		t.Run(name, func(t *testing.T) {
			c.fs.FS = vfs.NewMem(0)
			_, err := storage.OpenVolume(c.fs, storage.VolumeOptions{ClusterID: "c", ID: "v"})
			if !errors.Is(err, c.want) || errors.Is(err, storage.ErrNotFencing) != errors.Is(c.want, storage.ErrNotFencing) {
				t.Fatalf("%v, want %v", err, c.want)
			}
			if err != nil && errors.Is(err, storage.ErrNotFencing) && !strings.Contains(err.Error(), "NFS 4.1") {
				t.Errorf("%q does not say what to use", err)
			}
			var want []string // nothing in a volume that was refused
			if err == nil {
				want = []string{".kaas-clock", ".kaas-volume.json"}
			}
			if names := listing(t, c.fs.FS); !slices.Equal(names, want) {
				t.Errorf("%v is in the volume, want %v", names, want)
			}
		})
	}
}

// A directory that cannot be removed again does not hide what was found, even where it looks like a
// full volume, which is opened all the same.
func TestVerdictOutlivesItsProbe(t *testing.T) {
	for name, failure := range map[string]error{"broken": syscall.EIO, "full": syscall.ENOSPC} {
		t.Run(name, func(t *testing.T) {
			volume := lenientFS{
				FS:    vfs.NewMem(0),
				check: func(error) error { return vfs.ErrUnlinked },
				rmdir: func(func() error) error { return failure },
			}
			_, err := storage.OpenVolume(volume, storage.VolumeOptions{ClusterID: "c", ID: "v"})
			if !errors.Is(err, storage.ErrNotFencing) || !errors.Is(err, failure) {
				t.Errorf("%v, want %v and %v", err, storage.ErrNotFencing, failure)
			}
		})
	}
}

func listing(t *testing.T, filesystem vfs.FS) []string {
	t.Helper()
	root, err := filesystem.OpenDir(".")
	must.Succeed(t, err)
	defer root.Close()
	entries, err := root.List()
	must.Succeed(t, err)
	names := make([]string, 0, len(entries))
	for _, entry := range entries {
		names = append(names, entry.Name)
	}
	return names
}

// NFS-Ganesha sometimes fails a call on a directory that was just removed with a fault of its own.
func TestCheckOfARemovedProbeIsRepeatedAfterAnError(t *testing.T) {
	for name, c := range map[string]struct {
		answers []error // for the removed probe; the last one is repeated
		want    error
	}{
		"then it is gone":    {[]error{syscall.EIO, vfs.ErrUnlinked}, nil},
		"then it seems kept": {[]error{syscall.EIO, nil}, storage.ErrNotFencing},
		"the error lasts":    {[]error{syscall.EIO}, syscall.EIO},
	} {
		answers := c.answers
		filesystem := lenientFS{FS: vfs.NewMem(0), check: func(err error) error {
			if err == nil {
				return nil
			}
			answer := answers[0]
			if len(answers) > 1 {
				answers = answers[1:]
			}
			return answer
		}}
		_, err := storage.OpenVolume(filesystem, storage.VolumeOptions{ClusterID: "c", ID: "v"})
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

// What a crash in the middle of the trial leaves goes at a later opening, but not what another
// process may be trying.
func TestOldProbesAreRemoved(t *testing.T) {
	for name, filesystem := range map[string]vfs.FS{
		"memory":      vfs.NewMem(0),
		"file server": fileserver.New(fileserver.Policy{}).Client("client").Process("process"),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				root, err := filesystem.OpenDir(".")
				must.Succeed(t, err)
				defer root.Close()
				must.Succeed(t, root.Mkdir(".kaas-probe.old"))
				time.Sleep(2 * time.Hour)
				must.Succeed(t, root.Mkdir(".kaas-probe.new"))
				must.Succeed(t, storage.CheckFencing(root))
				if names := listing(t, filesystem); len(names) != 1 || names[0] != ".kaas-probe.new" {
					t.Errorf("%v is left", names)
				}
			})
		})
	}
}

// A volume that was too full to be tried when it was opened is tried before anything on it is led.
func TestFullVolumeIsTriedAtATakeover(t *testing.T) {
	f := newFaulty(16 << 20)
	lenient := lenientFS{FS: f, check: func(error) error { return nil }}
	b := newBench(t, f, storage.Options{})
	f.set(failing(vfs.OpMkdir, syscall.ENOSPC))
	volume, err := storage.OpenVolume(lenient, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(t, err)
	take := func() error {
		_, err := b.engine.Take(context.Background(), b.dir(), storage.TakeOptions{Label: "p", Volume: volume, Config: b.config})
		return err
	}
	if err := take(); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("takeover on the full volume: %v", err)
	}
	f.clear()
	if err := take(); !errors.Is(err, storage.ErrNotFencing) {
		t.Errorf("takeover where there is room again: %v", err)
	}
	if _, err := f.OpenDir("p/leader.00000001"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a claim was made: %v", err)
	}
}

// FuzzStamp opens a volume with any identity file: it is this one's, or the error says what it is.
func FuzzIdentityFile(f *testing.F) {
	f.Add(`{"version":1,"clusterId":"c","volumeId":"v"}`)
	f.Add(`{"version":2,"clusterId":"c","volumeId":"v"}`)
	f.Add(`{"version":1,"clusterId":"c","volumeId":"w"}`)
	f.Add(`[]`)
	f.Fuzz(func(t *testing.T, content string) {
		// A damaged identity file is read again for three seconds, which pass at once in virtual
		// time.
		synctest.Test(t, func(t *testing.T) {
			memory := vfs.NewMem(0)
			root, err := memory.OpenDir(".")
			must.Succeed(t, err)
			must.Succeed(t, vfs.WriteFileAtomic(root, ".kaas-volume.json", []byte(content)))
			_, err = storage.OpenVolume(memory, storage.VolumeOptions{ClusterID: "c", ID: "v"})
			if err != nil && !isCorruption(err) && !errors.Is(err, storage.ErrFutureVersion) && !errors.Is(err, storage.ErrForeignVolume) && !errors.Is(err, vfs.ErrLimit) {
				t.Fatalf("undocumented error %v", err)
			}
			if kept, err := vfs.ReadFile(root, ".kaas-volume.json", 1<<20); err != nil || string(kept) != content {
				t.Fatalf("the identity file %q became %q, %v", content, kept, err)
			}
		})
	})
}
