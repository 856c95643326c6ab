package volumes

import (
	"cmp"
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
)

// maxQueued is the longest wait that a broker attributes to its own transfers.
const maxQueued = 1500 * time.Millisecond

func (m *monitor) queueTime() time.Duration {
	if volume := m.volume(); volume != nil {
		return volume.QueueTime()
	}
	return 0
}

// queuedPart repeats a slow write without the broker's own transfers, and returns how much faster
// it is then. On a saturated share, keyed producers keep the queue of a single broker full.
func (m *monitor) queuedPart(ctx context.Context, latency time.Duration) (queued time.Duration) {
	if latency == 0 {
		return 0
	}
	m.fastest = min(cmp.Or(m.fastest, latency), latency)
	if latency < evidence.Late/2+2*m.fastest || m.queueTime() < evidence.Late/4 {
		return 0
	}
	volume := m.volume()
	volume.Quiesce(ctx, func() {
		var took time.Duration
		// The next round finds an error again.
		if m.call(ctx, true, func() (err error) { took, err = m.file.write(volume); return err }) == nil {
			queued = max(latency-max(took, 1), 0)
		}
	})
	return queued
}
