package stores

import (
	"encoding/json"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// rebuildIdentity gives a cluster directory that has lost its id the one of the data directory.
func rebuildIdentity(data, cluster vfs.FS, path string, report func(loss string)) error {
	volume, err := data.OpenDir(".")
	if err != nil {
		return err
	}
	defer volume.Close()
	var stamp struct {
		ClusterID string `json:"clusterId"`
	}
	text, err := vfs.ReadFile(volume, ".kaas-volume.json", 64<<10)
	if err == nil {
		err = json.Unmarshal(text, &stamp)
	}
	if err != nil {
		return fmt.Errorf("read the cluster id from .kaas-volume.json in the data directory: %w", err)
	}
	if err := cluster.MkdirAll(path); err != nil {
		return err
	}
	root, err := cluster.OpenDir(path)
	if err != nil {
		return err
	}
	defer root.Close()
	rebuilt, err := clusterdir.RebuildIdentity(root, stamp.ClusterID)
	if rebuilt {
		report(fmt.Sprintf("%s: is rebuilt with the cluster id %s and format level %d", clusterdir.IdentityName, stamp.ClusterID, clusterdir.MaxLevel()))
	}
	return err
}
