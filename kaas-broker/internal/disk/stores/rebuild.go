package stores

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// rebuildIdentity gives a cluster directory that has lost its id the one of the data directory.
func rebuildIdentity(o Options, data, cluster vfs.FS, path string) error {
	volume, err := data.OpenDir(".")
	if err != nil {
		return err
	}
	defer volume.Close()
	id, err := o.CheckReplacement(volume)
	if err != nil {
		return err
	}
	if err := cluster.MkdirAll(path); err != nil {
		return err
	}
	root, err := cluster.OpenDir(path)
	if err != nil {
		return err
	}
	defer root.Close()
	rebuilt, err := clusterdir.RebuildIdentity(root, id)
	if rebuilt {
		o.Rebuild(fmt.Sprintf("%s: is rebuilt with the cluster id %s and format level %d", clusterdir.IdentityName, id, clusterdir.MaxLevel()))
		o.Rebuild(fmt.Sprintf("WARNING: the cluster directory is now %s; brokers with another one do not start "+
			"until you run kaas repair-volumes with their --cluster-dir", o.Config.ClusterDir))
	}
	return err
}

// CheckReplacement refuses to put a new cluster directory at a path that is evidently wrong. It returns
// the cluster id of the data directory.
func (o Options) CheckReplacement(dataDir vfs.Dir) (clusterID string, _ error) {
	id, err := volumeClusterID(dataDir)
	if err != nil {
		return "", fmt.Errorf("read the cluster id from .kaas-volume.json in the data directory: %w", err)
	}
	c := o.Config
	if used := readClusterRecord(dataDir).ClusterDir; used != "" && !isSeparate(c) && o.OpenFS.isClusterDir(used, id) {
		return "", fmt.Errorf("the brokers have used the cluster directory %s, which still exists: add --cluster-dir %[1]s, "+
			"or if it belongs to another copy of the cluster, remove %s", used, filepath.Join(c.DataDir, assignmentVersionName))
	}
	return id, o.OpenFS.refuseForeign(c.ClusterDir, id)
}

// isClusterDir reports whether a path has a cluster directory that brokers of this cluster would use.
func (open Opener) isClusterDir(path, id string) bool {
	root, err := open.Dir(path, ".")
	if err != nil {
		return false
	}
	defer root.Close()
	var identity struct {
		ClusterID string `json:"clusterId"`
		State     string `json:"state"`
	}
	text, err := vfs.ReadFile(root, clusterdir.IdentityName, 64<<10)
	return err == nil && json.Unmarshal(text, &identity) == nil && identity.ClusterID == id && identity.State == ""
}

func volumeClusterID(volume vfs.Dir) (string, error) {
	var identity struct {
		ClusterID string `json:"clusterId"`
	}
	text, err := vfs.ReadFile(volume, volumeIdentityName, 64<<10)
	if err == nil {
		err = json.Unmarshal(text, &identity)
	}
	return identity.ClusterID, err
}

// refuseForeign keeps the id from being written into a directory of another cluster.
func (open Opener) refuseForeign(path, id string) error {
	if filepath.Base(path) == config.ClusterName {
		if err := open.refuseForeign(filepath.Dir(filepath.Clean(path)), id); err != nil {
			return err
		}
	}
	if root, err := open.Dir(path, "."); err == nil {
		defer root.Close()
		if other, err := volumeClusterID(root); err == nil && other != id {
			return fmt.Errorf("%s belongs to the cluster %s, and the data directory to %s: correct --cluster-dir", path, other, id)
		}
	}
	return nil
}
