package stores

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// ErrUnsafeStorage refuses a file system, or a forced claim check, with which acknowledged records
// could be lost. The setting kaas.storage.allow.unsafe overrides it.
var ErrUnsafeStorage = errors.New("unsafe storage")

// mounts remembers what each volume is mounted on. The zero value is ready to use.
type mounts struct {
	mu      sync.Mutex
	seen    map[mountedVolume]*admitted
	running bool
	unsent  []zerolog.Logger // choices that are logged when the broker runs
}

// mountedVolume has the path too, because a volume may have the name of the cluster directory.
type mountedVolume struct{ name, path string }

// admitted is a file system that is kept, because probes learn more about its mount.
type admitted struct {
	opened vfs.FS
	warned bool // of directory delegations
}

// describe makes no file call, and also works after the file system was closed. The description of
// nil is the zero value.
func (a *admitted) describe() vfs.Description {
	if a == nil {
		return vfs.Description{}
	}
	description, _ := vfs.Describe(a.opened)
	return description
}

// admit decides whether a file system may be used. Volumes are opened again every few seconds, so
// it logs only what has changed. A file system in memory has no mount.
func (m *mounts) admit(o Options, volume, path string, opened vfs.FS) error {
	description, mounted := vfs.Describe(opened)
	if !mounted {
		return nil
	}
	changed := m.remember(mountedVolume{volume, path}, opened)
	unsafe := description.Unsafe()
	if unsafe != "" && !o.Config.Storage.AllowUnsafe {
		return refusal(description)
	}
	if !changed {
		return nil
	}
	log := o.Logger.With().Str("volume", volume).Str("path", path).Str("type", description.Mount.Name()).
		Str("options", description.Mount.Options).Stringer("claim_check", description.Check).Logger()
	if warning := description.Mount.Warning(); warning != "" {
		log.Warn().Msg(warning)
	}
	if unsafe != "" {
		log.Error().Str("reason", unsafe).
			Msg("unsafe storage is used because kaas.storage.allow.unsafe is set: acknowledged records can be lost")
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unsent = append(m.unsent, log)
	m.logChoicesLocked()
	return nil
}

// beginLogging lets the chosen checks into the log. A start that fails logs only its error.
func (m *mounts) beginLogging() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.running = true
	m.logChoicesLocked()
}

func (m *mounts) logChoicesLocked() {
	if !m.running {
		return
	}
	for _, log := range m.unsent {
		log.Info().Msg("claim check chosen")
	}
	m.unsent = nil
}

func refusal(d vfs.Description) error {
	change := "see docs/operate/file-systems.md"
	if d.Mount.Unsafe() == "" {
		change = "remove kaas.storage.claim.check"
	}
	return fmt.Errorf("%w: %s (%s). To accept the loss of acknowledged records, set kaas.storage.allow.unsafe=true",
		ErrUnsafeStorage, d.Unsafe(), change)
}

func (m *mounts) remember(volume mountedVolume, opened vfs.FS) (changed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.seen == nil {
		m.seen = make(map[mountedVolume]*admitted)
	}
	last, next := m.seen[volume], &admitted{opened: opened}
	m.seen[volume] = next
	if last == nil || last.describe() != next.describe() {
		return true
	}
	next.warned = last.warned
	return false
}

// delegationsInterval is how soon the log shows what a later probe or trial has proven.
const delegationsInterval = 10 * time.Second

// watchDelegations warns once for each volume on which directory delegations are in use, until ctx
// ends.
func (m *mounts) watchDelegations(ctx context.Context, logger zerolog.Logger) error {
	ticker := time.NewTicker(delegationsInterval)
	defer ticker.Stop()
	for {
		m.warnOfDelegations(logger)
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

func (m *mounts) warnOfDelegations(logger zerolog.Logger) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for volume, a := range m.seen {
		warning := vfs.DelegationWarning(a.opened)
		if a.warned || warning == "" {
			continue
		}
		a.warned = true
		logger.Warn().Str("volume", volume.name).Str("path", volume.path).Msg(warning)
	}
}

// same reports whether two admitted directories are on one mount.
func (m *mounts) same(a, b mountedVolume) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen[a].describe().Mount == m.seen[b].describe().Mount
}

// FileSystems lists the file systems for /healthz, including refused ones.
func (s *Stores) FileSystems() []health.FileSystem { return s.fileSystems.mounts.report() }

// MountOf describes the mount of an entry of FileSystems. Its options may hold credentials.
func (s *Stores) MountOf(f health.FileSystem) vfs.Description {
	return s.fileSystems.mounts.describe(mountedVolume{f.Volume, f.Path})
}

func (m *mounts) describe(volume mountedVolume) vfs.Description {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen[volume].describe()
}

func (m *mounts) report() []health.FileSystem {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make([]health.FileSystem, 0, len(m.seen))
	for volume, a := range m.seen {
		d := a.describe()
		all = append(all, health.FileSystem{
			Volume: volume.name, Path: volume.path, Type: d.Mount.Type, ClaimCheck: d.Check.String(), Unsafe: d.Unsafe(),
			DirectoryDelegations: vfs.DelegationWarning(a.opened),
		})
	}
	slices.SortFunc(all, func(a, b health.FileSystem) int {
		return cmp.Or(cmp.Compare(a.Volume, b.Volume), cmp.Compare(a.Path, b.Path))
	})
	return all
}

// checkFencing probes the cluster directory, as storage.OpenVolume probes a volume.
func checkFencing(o Options, cluster vfs.Dir) error {
	err := storage.CheckFencing(cluster)
	if o.Config.Storage.AllowUnsafe && errors.Is(err, storage.ErrNotFencing) {
		o.Logger.Error().Err(err).
			Msg("cluster directory does not fence, and is used because kaas.storage.allow.unsafe is set: acknowledged records can be lost")
		return nil
	}
	return err
}
