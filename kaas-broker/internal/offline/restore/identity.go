package restore

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// clusterID is that of the target. A new one depends only on the snapshot, so that a repeated restore
// has the same.
func (r *restore) clusterID() string {
	if !r.NewClusterID {
		return r.snapshot.Inventory.ClusterID
	}
	hash := sha256.Sum256([]byte(r.snapshot.Inventory.ID))
	hash[0] &= 0x7f // tools would take an id that begins with a dash for a flag
	return base64.RawURLEncoding.EncodeToString(hash[:16])
}

// identity returns the target's cluster.json, in the state that brokers refuse.
func (r *restore) identity() ([]byte, error) {
	files := r.snapshot.Inventory.ClusterFiles
	i := slices.IndexFunc(files, func(f snapshots.File) bool { return f.Name == clusterdir.IdentityName })
	if i < 0 {
		return nil, fmt.Errorf("the snapshot's inventory lacks %s", clusterdir.IdentityName)
	}
	data, err := r.snapshot.ReadClusterFile(files[i])
	if err == nil {
		data, err = clusterdir.RestoredIdentity(data, r.clusterID())
	}
	if err != nil {
		return nil, fmt.Errorf("the snapshot's cluster directory: %w", err)
	}
	return data, nil
}
