package ownership

import (
	"errors"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// refusal returns an error if the volume of a partition's location is refused, so that nothing may be
// acknowledged there. A slot is stored in the cluster directory, which must not be refused either.
func (m *Manager) refusal(k assignment.Key, location assignment.Location) error {
	if k.IsSlot() {
		return m.options.Volumes.Refusal(location.Volume, volumes.ClusterDir)
	}
	return m.options.Volumes.Refusal(location.Volume)
}

// abandonRefusedLocked ends a leadership on a refused volume. File calls may still succeed there,
// so the partition would otherwise go on acknowledging records. A volume that is only offline needs
// no such step: its file calls fail by themselves.
func (m *Manager) abandonRefusedLocked(e *entry) (abandoned bool) {
	if !e.led() {
		return false
	}
	err := m.refusal(e.key, e.leadership.location)
	if err == nil {
		return false
	}
	e.partition.Abandon()
	m.failedLocked(m.ctx, e, err)
	m.tell() // the set of led partitions has changed
	return true
}

// reportUnsafe calls Options.Unsafe if err, the result of a takeover, proves that the file system
// does not fence. For a slot, that is the file system of the cluster directory.
func (m *Manager) reportUnsafe(k assignment.Key, location assignment.Location, err error) {
	switch {
	case m.options.Unsafe == nil || !errors.Is(err, storage.ErrNotFencing):
	case k.IsSlot():
		m.options.Unsafe(volumes.ClusterDir, err)
	default:
		m.options.Unsafe(location.Volume, err)
	}
}
