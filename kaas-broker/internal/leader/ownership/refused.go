package ownership

import (
	"errors"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// refusal returns an error if the volume of a partition's home is out of service, so that nothing
// may be acknowledged there. For a slot, the cluster directory must be in service too.
func (m *Manager) refusal(k assignment.Key, home assignment.Home) error {
	if k.IsSlot() {
		return m.options.Volumes.Refusal(home.Volume, volumes.ClusterDir)
	}
	return m.options.Volumes.Refusal(home.Volume)
}

// abandonRefusedLocked ends a leadership on a volume that is out of service. A volume that is only
// offline needs no such step: its file calls fail by themselves.
func (m *Manager) abandonRefusedLocked(e *entry) (abandoned bool) {
	if !e.led() {
		return false
	}
	err := m.refusal(e.key, e.leadership.home)
	if err == nil {
		return false
	}
	e.partition.Abandon()
	m.failedLocked(m.ctx, e, err)
	m.tell()
	return true
}

// reportUnsafe forwards a takeover's proof that its volume does not fence.
func (m *Manager) reportUnsafe(k assignment.Key, home assignment.Home, err error) {
	switch {
	case m.options.Unsafe == nil || !errors.Is(err, storage.ErrNotFencing):
	case k.IsSlot():
		m.options.Unsafe(volumes.ClusterDir, err)
	default:
		m.options.Unsafe(home.Volume, err)
	}
}
