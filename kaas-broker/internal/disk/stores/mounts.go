package stores

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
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
	seen    map[mountedVolume]vfs.Description
	running bool
	unsent  []zerolog.Logger // choices that are logged when the broker runs
}

// mountedVolume has the path too, because a volume may have the name of the cluster directory.
type mountedVolume struct{ name, path string }

// admit decides whether a file system may be used. Volumes are opened again every few seconds, so
// it logs only what has changed. A file system in memory has no mount.
func (m *mounts) admit(o Options, volume, path string, opened vfs.FS) error {
	description, mounted := vfs.Describe(opened)
	if !mounted {
		return nil
	}
	changed := m.remember(mountedVolume{volume, path}, description)
	unsafe := description.Unsafe()
	dangerous := description.WeakCheck() || unsafe != "" && o.Config.Mode == config.ModeCluster
	if dangerous && !o.Config.Storage.AllowUnsafe {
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
	switch {
	case dangerous:
		log.Error().Str("reason", unsafe).
			Msg("unsafe storage is used because kaas.storage.allow.unsafe is set: acknowledged records can be lost")
	case unsafe != "":
		log.Warn().Str("reason", unsafe).
			Msg("file system is unsafe for more than one broker: never start a second one on this directory")
	default:
		m.mu.Lock()
		defer m.mu.Unlock()
		m.unsent = append(m.unsent, log)
		m.logChoicesLocked()
	}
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

func (m *mounts) remember(volume mountedVolume, description vfs.Description) (changed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.seen == nil {
		m.seen = make(map[mountedVolume]vfs.Description)
	}
	changed = m.seen[volume] != description
	m.seen[volume] = description
	return changed
}

// same reports whether two admitted directories are on one mount.
func (m *mounts) same(a, b mountedVolume) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen[a] == m.seen[b]
}

// FileSystems lists the file systems for /healthz, including refused ones.
func (s *Stores) FileSystems() []health.FileSystem { return s.fileSystems.mounts.report() }

// MountOf describes the mount of an entry of FileSystems. Its options may hold credentials.
func (s *Stores) MountOf(f health.FileSystem) vfs.Description {
	m := &s.fileSystems.mounts
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen[mountedVolume{f.Volume, f.Path}]
}

func (m *mounts) report() []health.FileSystem {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make([]health.FileSystem, 0, len(m.seen))
	for volume, d := range m.seen {
		all = append(all, health.FileSystem{
			Volume: volume.name, Path: volume.path, Type: d.Mount.Type, ClaimCheck: d.Check.String(), Unsafe: d.Unsafe(),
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
