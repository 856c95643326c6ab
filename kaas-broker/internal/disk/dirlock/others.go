package dirlock

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Brokers of the first releases take no lock, and must not be migrated while they run. These are their
// heartbeats: a file that each overwrites in
// the data directory, and the names of the election in the cluster directory.
const (
	// ProbePrefix begins the name of a broker's latency probe.
	ProbePrefix = ".kaas-latency."
	electionDir = "signs"
)

// inUseError names a holder that is alive.
type inUseError struct {
	directory string
	file      string // below directory
	refused   name
	locked    bool // it has the advisory lock, and may be frozen
}

func (*inUseError) Unwrap() error { return clusterdir.ErrInUse }

// HeldByBroker reports whether a broker is why a lock was refused.
func HeldByBroker(err error) bool {
	inUse, refused := errors.AsType[*inUseError](err)
	return refused && strings.HasPrefix(inUse.holder(), "broker")
}

// HeldBy reports whether the named command is why a lock was refused.
func HeldBy(err error, command string) bool {
	inUse, refused := errors.AsType[*inUseError](err)
	return refused && inUse.holder() == command
}

func (e *inUseError) holder() string {
	n, isLock := parseName(path.Base(e.file))
	if !isLock {
		return "broker" // by its heartbeat
	}
	holder, _ := n.split()
	return holder
}

// deployment is that of the holder, if it names one.
func (e *inUseError) deployment() string {
	n, _ := parseName(path.Base(e.file))
	_, deployment := n.split()
	return deployment
}

func (e *inUseError) Error() string {
	who, advice := "a broker", "stop all brokers first"
	if n, is := parseName(path.Base(e.file)); is {
		holder, deployment := n.split()
		if who = strings.ReplaceAll(holder, "_", " "); deployment != "" {
			who += fmt.Sprintf(" of %q", deployment)
		}
		if !strings.HasPrefix(who, "broker") {
			who, advice = "kaas "+who, "wait until it has ended"
		} else if e.refused.isForeign(n) {
			advice = adviseRelease(deployment)
		}
	}
	if e.locked {
		advice += fmt.Sprintf(" (a frozen process counts too; if its machine has failed, remove %s/*)", filepath.Join(e.directory, DirName))
	}
	return fmt.Sprintf("%s is in use by %s: %s", e.directory, who, advice)
}

// observe reports whether there are conflicting holders. It fails if one has an advisory lock, or has
// sent a heartbeat since the first call.
func (e *entry) observe(first bool) (found bool, _ error) {
	now, err := e.heartbeats()
	if err != nil {
		return false, err
	}
	if first {
		e.seen = now
	}
	for file, content := range now {
		if before, known := e.seen[file]; !known || before != content {
			return true, &inUseError{directory: e.Path, file: file, refused: e.own}
		}
		if first && path.Dir(file) == DirName && e.isLocked(path.Base(file)) {
			return true, &inUseError{directory: e.Path, file: file, refused: e.own, locked: true}
		}
	}
	return len(now) > 0, nil
}

// heartbeats returns those of the conflicting holders by their paths, with the content of each.
func (e *entry) heartbeats() (map[string]string, error) {
	l, err := e.list()
	all := make(map[string]string)
	for _, n := range l.holders {
		if e.own.conflicts(n) {
			all[path.Join(DirName, n.String())] = ""
		}
	}
	if err != nil || e.own.mode != exclusive {
		return all, err
	}
	return all, e.addEarlierReleases(all)
}

func (e *entry) addEarlierReleases(all map[string]string) error {
	files, err := e.Root.List()
	isClusterDir := false // a topic may have the name of the election's directory
	for _, f := range files {
		isClusterDir = isClusterDir || f.Name == clusterdir.IdentityName && !f.IsDir
		if strings.HasPrefix(f.Name, ProbePrefix) {
			content, _ := vfs.ReadFile(e.Root, f.Name, 64<<10) // a damaged probe must not prevent a repair
			all[f.Name] = string(content)
		}
	}
	if err != nil || !isClusterDir {
		return err
	}
	election, err := e.Root.OpenDir(electionDir)
	if err != nil {
		return unlessGone(err)
	}
	defer election.Close()
	files, err = election.List()
	for _, f := range files {
		all[path.Join(electionDir, f.Name)] = ""
	}
	return err
}

func (e *entry) isLocked(name string) (locked bool) {
	_ = e.within(func(dir vfs.Dir) error { // without an answer, the heartbeats decide
		locked = IsHeld(dir, name)
		return nil
	})
	return locked
}

// IsHeld reports whether a file in DirName has the advisory lock of a live or frozen process.
func IsHeld(dir vfs.Dir, name string) bool {
	file, err := dir.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	return hasAdvisoryLock(file)
}

// evict removes the files that observe has found silent. A holder that has woken up has another name.
func (e *entry) evict() error {
	if _, deployment := e.own.split(); len(e.seen) == 0 && e.own.mode == shared && deployment == "" {
		return nil // it has observed the others after creating its file
	}
	err := e.remove(func(n name) bool {
		_, silent := e.seen[path.Join(DirName, n.String())]
		return silent
	})
	if unlessGone(err) != nil {
		return err
	}
	_, err = e.observe(false)
	return err
}

// fence also leaves a trace for a holder that wakes up after this command has ended.
func (e *entry) fence() error {
	if _, err := e.verify(); err != nil {
		return err
	}
	if err := e.evict(); err != nil {
		return err
	}
	return e.within(func(dir vfs.Dir) error {
		if err := vfs.WriteFileAtomic(dir, fencePrefix+e.own.token, nil); err != nil {
			return err
		}
		var errs []error
		for _, earlier := range e.fences {
			errs = append(errs, unlessGone(dir.Remove(earlier)))
		}
		return errors.Join(append(errs, e.Root.Sync())...)
	})
}

// removePredecessors removes what killed processes of the same holder have left. One that is alive
// creates its file again.
func (e *entry) removePredecessors() {
	_ = e.remove(func(n name) bool {
		return n.holder == e.own.holder && n.token != e.own.token && !e.isLocked(n.String())
	})
}
