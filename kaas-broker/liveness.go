package broker

import (
	"cmp"

	"github.com/kaas-rs/kaas/kaas-broker/internal/liveness"
	"github.com/kaas-rs/kaas/kaas-broker/internal/volumes"
)

// monitorMounts watches the two directories that the broker opens only once. Other volumes are
// opened again by their path when their mount dies, and need no restart.
func (b *Broker) monitorMounts() *liveness.Monitor {
	mounts := []liveness.Mount{{Path: b.config.DataDir, Check: b.stores.volume.CheckMounted}}
	if b.stores.slotsOn != b.stores.volume { // else both are on one mount
		mounts = append(mounts, liveness.Mount{Path: b.config.ClusterDir, Check: b.stores.cluster.CheckMounted})
	}
	return liveness.NewMonitor(b.log, mounts...)
}

// storageFault is why this broker should lead no partitions at all, or nil.
func (b *Broker) storageFault() error {
	return cmp.Or(b.liveness.Err(), b.stores.volumes.Refusal(volumeID, volumes.ClusterDir))
}
