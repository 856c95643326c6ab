package stores

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// refuseMissingClusterDir keeps an offline command from creating a separate cluster directory where a
// file system should be mounted.
func refuseMissingClusterDir(o Options) error {
	c := o.Config
	switch {
	case !isSeparate(c) || !o.OpenFS.isMissing(c.ClusterDir):
		return nil
	case o.Rebuild != nil:
		return fmt.Errorf("cluster directory %s does not exist: correct --cluster-dir, or mount its volume; "+
			"if it is lost for good, create it as an empty directory, and run this command again", c.ClusterDir)
	default:
		return otherClusterDir(c, clusterdir.ErrMissing)
	}
}

// ErrCluster refuses to run a single broker on the directory of a cluster: it would take over the
// partitions of the other brokers.
var ErrCluster = errors.New("the directory belongs to a cluster of several brokers")

func refuseCluster(root vfs.Dir) error {
	a, err := assignment.Read(root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && len(a.Brokers) > 0 {
		return fmt.Errorf("%w: start this one with --node-id N, and a number that no other has", ErrCluster)
	}
	return err
}

// refuseLostMove refuses a copy without empty directories that was made during a move. Until a move
// is recorded, only such a directory points to the target, which may have later records. A used
// cluster directory without any claim is such a copy.
func refuseLostMove(cluster *clusterdir.Dir) error {
	if _, claimed, err := cluster.Claimed(); err != nil || claimed {
		return err
	}
	a, err := assignment.Read(cluster.Root())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	for _, t := range a.Topics() {
		if i := slices.IndexFunc(t.Partitions, func(p assignment.Partition) bool { return p.Target != "" }); i >= 0 {
			return fmt.Errorf("it has lost its empty directories while partition %s-%d was moving to volume %s: "+
				"run kaas repair-volumes, which finds the partition's newest copy", t.Name, i, t.Partitions[i].Target)
		}
	}
	return nil
}

// ErrNotMounted refuses a directory that may lack its mount. The broker would create a second cluster
// there, or be given partitions that it cannot lead.
var ErrNotMounted = errors.New("its file system is probably not mounted")

// refuseEmpty refuses an empty file system when the cluster has topics. A volume that has been used
// is never empty: its volume id file stays.
func refuseEmpty(data vfs.FS, cluster vfs.Dir) error {
	root, err := data.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	entries, err := root.List()
	if err != nil || slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name != dirlock.DirName }) {
		return err
	}
	a, err := assignment.Read(cluster)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && hasLiveTopic(a) {
		return ErrNotMounted
	}
	return err
}

func hasLiveTopic(a *assignment.Assignment) bool {
	return slices.ContainsFunc(a.Topics(), func(t *assignment.Topic) bool { return t.State == assignment.Live })
}

// ErrUnused is the refusal of RefuseUnused.
var ErrUnused = errors.New("has no data of kaas")

// RefuseUnused fails unless the data directory has been used by kaas. It keeps a wrong path, or a
// volume that was not restored, from becoming a new cluster.
func RefuseUnused(o Options) error { return explainAccess(refuseUnused(o), o.Config) }

func refuseUnused(o Options) error {
	c := o.Config
	if c.Mode == config.ModeDev {
		return errors.New("name the data directory with --data-dir")
	}
	disk, err := o.openDisk(c.DataDir)
	if err != nil {
		return err
	}
	defer disk.Close()
	identified, err := storage.HasIdentity(disk)
	if err == nil && !identified {
		return fmt.Errorf("data directory %s %w: restore it first", c.DataDir, ErrUnused)
	}
	return err
}
