package claim

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// probePrefix begins the names of the directories that CheckFencing makes. No topic's directory
// begins with a dot.
const probePrefix = ".kaas-probe."

// probeLifetime is how old, by the file system's own clock, a probe must be to count as left over
// from a crash. A younger one may belong to a test that another process is still running.
const probeLifetime = time.Hour

// CheckFencing tests in a directory what claims rely on: only one Mkdir of a name succeeds, and a
// process that has a directory open notices its removal. It returns ErrNotFencing if the test
// fails, and a *StorageError if it could not run or clean up; an error can match both. One process
// cannot test removals by another machine; package storagecheck does that.
//
// The probe has a random name, so any number of processes can test at once. If a crash leaves it
// behind, a later call removes it after probeLifetime.
func CheckFencing(dir vfs.Dir) error {
	name := probeName()
	if err := dir.Mkdir(name); err != nil {
		return &logdir.StorageError{Op: "make probe", Path: dir.Path(), Err: err}
	}
	verdict := probe(dir, name)
	if err := dir.Rmdir(name); err != nil && !logdir.IsGone(err) {
		return errors.Join(verdict, &logdir.StorageError{Op: "remove probe", Path: dir.Path(), Err: err})
	}
	return verdict
}

// IsProbe reports whether CheckFencing or FileSystemTime has made the entry.
func IsProbe(entry vfs.Entry) bool { return entry.IsDir && strings.HasPrefix(entry.Name, probePrefix) }

func probeName() string { return probePrefix + strings.ToLower(rand.Text()) }

// FileSystemTime returns the time by the file system's own clock. It makes a directory with a
// probe's name, reads its modification time, and removes it. If a crash leaves the directory
// behind, CheckFencing removes it like any old probe.
func FileSystemTime(dir vfs.Dir) (time.Time, error) {
	name := probeName()
	if err := dir.Mkdir(name); err != nil {
		return time.Time{}, &logdir.StorageError{Op: "make probe", Path: dir.Path(), Err: err}
	}
	made, err := dir.Stat(name)
	if err := errors.Join(err, dir.Rmdir(name)); err != nil {
		return time.Time{}, &logdir.StorageError{Op: "look at probe", Path: dir.Path(), Err: err}
	}
	return made.ModTime, nil
}

// probe tests the directory name, which the caller has just made, as if it were a claim. A second
// Mkdir must fail. The claim check must pass while the directory exists, and fail after its
// removal.
func probe(dir vfs.Dir, name string) error {
	if err := removeOldProbes(dir, name); err != nil {
		return &logdir.StorageError{Op: "remove old probes", Path: dir.Path(), Err: err}
	}
	switch err := dir.Mkdir(name); {
	case err == nil:
		return notFencing(dir, "it makes one directory twice")
	case !errors.Is(err, fs.ErrExist):
		return &logdir.StorageError{Op: "make probe again", Path: dir.Path(), Err: err}
	}
	handle, err := dir.OpenClaim(name)
	if err != nil {
		return &logdir.StorageError{Op: "hold probe", Path: dir.Path(), Err: err}
	}
	defer handle.Close()
	if err := lookLinked(handle); err != nil {
		if errors.Is(err, vfs.ErrUnlinked) {
			return notFencing(dir, "a directory that exists fails the claim check ("+err.Error()+")")
		}
		return &logdir.StorageError{Op: "check probe", Path: dir.Path(), Err: err}
	}
	if err := dir.Rmdir(name); err != nil {
		return &logdir.StorageError{Op: "remove probe", Path: dir.Path(), Err: err}
	}
	switch err := checkRemoved(handle); {
	case err == nil:
		return notFencing(dir, "a removed directory looks unchanged through an open handle")
	case !errors.Is(err, vfs.ErrUnlinked):
		return &logdir.StorageError{Op: "check removed probe", Path: dir.Path(), Err: err}
	}
	return nil
}

// checkRemoved makes the claim check of a removed probe, and repeats it after any error but
// vfs.ErrUnlinked, which is the expected result. NFS-Ganesha occasionally fails such a check with
// "remote I/O error". A leader acknowledges nothing after any error, so an occasional one is no
// reason to refuse the volume.
func checkRemoved(handle vfs.Claim) (err error) {
	const attempts = 3
	for range attempts {
		err = handle.Check()
		if err == nil || errors.Is(err, vfs.ErrUnlinked) {
			break
		}
	}
	return err
}

// lookLinked uses a probe that still exists as a leader uses its claim: it makes the check, and
// opens the parent directory through the handle, as Dir.OpenHandle does.
//
// Opening the parent can make an NFS client answer later checks from its cache, which would hide a
// removal. So vfs.DetectCaches comes last. If it finds such a cache, it moves the claims of the
// mount to a stronger check.
func lookLinked(handle vfs.Claim) error {
	if err := handle.Check(); err != nil {
		return err
	}
	parent, err := handle.Parent()
	if err != nil {
		return err
	}
	vfs.DetectCaches(handle)
	return parent.Close()
}

func notFencing(dir vfs.Dir, what string) error {
	return fmt.Errorf("%s: %w: %s. Two brokers could acknowledge records to one log, and one of them would lose its own. "+
		"Use a local file system (ext4, xfs, tmpfs), NFS 4.1 and later, CephFS, GlusterFS, JuiceFS or MooseFS; "+
		"see docs/operate/file-systems.md", dir.Path(), logdir.ErrNotFencing, what)
}

// removeOldProbes removes the probes that are older than probeLifetime. It measures their age
// against the probe named own, so that both times come from the file system's clock.
func removeOldProbes(dir vfs.Dir, own string) error {
	now, err := dir.Stat(own)
	if err != nil {
		return err
	}
	entries, err := dir.List()
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if !IsProbe(entry) || entry.Name == own {
			continue
		}
		old, err := dir.Stat(entry.Name)
		if err == nil && now.ModTime.Sub(old.ModTime) > probeLifetime {
			err = dir.Rmdir(entry.Name)
		}
		if err != nil && !logdir.IsGone(err) {
			return err
		}
	}
	return nil
}
