// Package leftovers removes what killed processes have left outside of partitions: temporary files,
// and the files of brokers that were unregistered. A broker that returns replaces its own.
package leftovers

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// maxInterval is longer than a file server's client caches the time of a file.
	maxInterval = 2 * time.Minute
	// promptInterval follows an unregistration. It is longer than a broker's heartbeat intervals.
	promptInterval = 8 * time.Second
)

// These match paths below a root. Other programs' files stay, and no topic's directory matches.
var (
	directories = regexp.MustCompile(`^(signs|\.kaas-(locks|snapshots|trials))$`)
	temporary   = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(^|/)(\.[^/]+\.[A-Z2-7]{26,}\.tmp|\.kaas-probe\.[a-z2-7]{26,})$`)
	})
	ofBroker = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:\.kaas-(?:latency|space|shared)\.|signs/broker\.|\.kaas-locks/shared\.broker_)(\d+)([.@]|$)`)
	})
)

// Root is the root of a volume, or the cluster directory.
type Root struct {
	Volume *storage.Volume
	Path   string
}

// Sweeper runs on the active controller. All fields but Logger are required.
type Sweeper struct {
	Roots func() []Root
	// Registered returns the brokers that the cluster lists, dead or alive.
	Registered func() []int32
	// Retention is the age at which a temporary file is removed.
	Retention time.Duration
	Logger    zerolog.Logger
}

// sighting changes with each heartbeat or probe of a live broker.
type sighting struct {
	dir, name string
	modified  int64
}

// Run sweeps until ctx ends. A volume that hangs delays it.
func (s Sweeper) Run(ctx context.Context) {
	seen := map[Root]map[sighting]bool{}
	interval := min(s.Retention, maxInterval)
	for due, listed := time.Now().Add(interval), s.Registered(); retry.Sleep(ctx, time.Second) == nil; {
		former := listed
		listed = s.Registered()
		switch {
		case slices.ContainsFunc(former, func(node int32) bool { return !slices.Contains(listed, node) }):
			due, seen = time.Now().Add(promptInterval), nil
		case time.Now().Before(due):
			continue
		default:
			due = time.Now().Add(interval)
		}
		before := seen
		seen = map[Root]map[sighting]bool{}
		for _, root := range s.Roots() {
			p := pass{Sweeper: s, root: root, before: before[root], seen: map[sighting]bool{}}
			seen[root] = p.seen
			if err := (vfs.BoundedCall{}).Run(ctx, func() error { return p.sweep(".") }); ctx.Err() != nil {
				return
			} else if err != nil {
				s.Logger.Debug().Err(err).Str("volume", root.Volume.ID()).Msg("leftover files could not be removed; this is retried")
			}
		}
	}
}

type pass struct {
	Sweeper
	root         Root
	before, seen map[sighting]bool
}

func (p pass) sweep(parent string) error {
	dir, err := p.root.Volume.OpenDir(path.Join(p.root.Path, parent))
	if err != nil {
		return err
	}
	defer dir.Close()
	entries, err := dir.List()
	for _, entry := range entries {
		switch name := path.Join(parent, entry.Name); {
		case entry.IsDir && directories.MatchString(name):
			err = cmp.Or(err, p.sweep(name))
		case p.isOldTemporary(dir, name), p.isOfRemovedBroker(dir, name):
			err = cmp.Or(err, remove(dir, entry))
		}
	}
	return err
}

func (p pass) isOldTemporary(dir vfs.Dir, name string) bool {
	if !temporary().MatchString(name) {
		return false
	}
	file, err := dir.Stat(path.Base(name))
	return err == nil && p.root.Volume.Earlier(time.Now()).Sub(file.ModTime) >= p.Retention
}

// isOfRemovedBroker needs two passes, because a broker that is starting is not registered either.
func (p pass) isOfRemovedBroker(dir vfs.Dir, name string) bool {
	match := ofBroker().FindStringSubmatch(name)
	if match == nil {
		return false
	}
	if node, err := strconv.ParseInt(match[1], 10, 32); err != nil || slices.Contains(p.Registered(), int32(node)) {
		return false
	}
	file, err := dir.Stat(path.Base(name))
	if err != nil {
		return false
	}
	s := sighting{path.Dir(name), path.Base(name), file.ModTime.UnixNano()}
	p.seen[s] = true
	return p.before[s] && (s.dir != dirlock.DirName || !dirlock.IsHeld(dir, s.name))
}

// remove is one atomic step, and can be repeated. It needs no fencing: the writer of a temporary
// file only fails at its rename, and a live broker creates its heartbeat and its lock again. Only
// the names of probes and of .kaas-shared files are used again, and losing those does no harm.
func remove(dir vfs.Dir, entry vfs.Entry) (err error) {
	if entry.IsDir {
		err = dir.Rmdir(entry.Name)
	} else {
		err = dir.Remove(entry.Name)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
