package stores

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// probePrefix begins the name of the file that a running broker rewrites on each volume.
const probePrefix = ".kaas-latency."

// rebuildIdentity gives a cluster directory that has lost its id the one of the data directory.
func rebuildIdentity(ctx context.Context, o Options, data, cluster vfs.FS, path string) error {
	volume, err := data.OpenDir(".")
	if err != nil {
		return err
	}
	defer volume.Close()
	id, err := stampedID(volume)
	if err != nil {
		return fmt.Errorf("read the cluster id from .kaas-volume.json in the data directory: %w", err)
	}
	if err := o.OpenFS.refuseForeign(o.Config.ClusterDir, id); err != nil {
		return err
	}
	if err := refuseRunning(ctx, volume); err != nil {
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
		o.Rebuild(fmt.Sprintf("WARNING: the cluster directory is now %s; if the brokers have another one, that is unchanged: "+
			"start no broker, and run kaas repair-volumes with their --cluster-dir", o.Config.ClusterDir))
	}
	return err
}

func stampedID(volume vfs.Dir) (string, error) {
	var stamp struct {
		ClusterID string `json:"clusterId"`
	}
	text, err := vfs.ReadFile(volume, ".kaas-volume.json", 64<<10)
	if err == nil {
		err = json.Unmarshal(text, &stamp)
	}
	return stamp.ClusterID, err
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
		if other, err := stampedID(root); err == nil && other != id {
			return fmt.Errorf("%s belongs to the cluster %s, and the data directory to %s: correct --cluster-dir", path, other, id)
		}
	}
	return nil
}

// refuseRunning looks for brokers in the data directory, because they leave no trace in a cluster
// directory that is not theirs. It waits only if a broker has not shut down cleanly.
func refuseRunning(ctx context.Context, volume vfs.Dir) error {
	before, err := readProbes(volume)
	if err != nil || len(before) == 0 {
		return err
	}
	if err := retry.Sleep(ctx, office.ProbeInterval*3/2); err != nil {
		return err
	}
	after, err := readProbes(volume)
	if err == nil && !maps.Equal(before, after) {
		return errors.New("a broker is running on the data directory; stop all brokers, and check that --cluster-dir is theirs")
	}
	return err
}

func readProbes(volume vfs.Dir) (map[string]string, error) {
	entries, err := volume.List()
	probes := make(map[string]string)
	for _, e := range entries {
		if strings.HasPrefix(e.Name, probePrefix) {
			content, err := vfs.ReadFile(volume, e.Name, 64<<10)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
			probes[e.Name] = string(content)
		}
	}
	return probes, err
}
