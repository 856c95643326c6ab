package repair

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// lostPrefix marks a volume that was given up. Lists of the known volumes skip names with a dot.
const lostPrefix = ".lost-"

// forgetVolumes lets empty directories take the place of lost volumes. A volume that still has its
// identity file is recorded again when it is opened, and loses nothing.
//
// A mark precedes the removals, so an interrupted repair can be repeated. The lock excludes
// brokers, which only add the name of a volume that they have open.
func (r *repair) forgetVolumes(s *stores.Stores, lost []string) error {
	known, err := s.Cluster.KnownVolumes()
	if err != nil {
		return s.ClusterDirError(err)
	}
	for _, name := range lost {
		marked, err := s.Cluster.VolumeKnown(lostPrefix + name)
		if err != nil {
			return s.ClusterDirError(err)
		}
		_, configured := s.Volumes.Member(name)
		if !configured && !marked && !slices.Contains(known, name) && (r.restore == nil || !r.restore.HasVolume(name)) {
			return fmt.Errorf("--lost-volume %s: the cluster has no such volume; correct the name, or leave the flag out", name)
		}
	}
	for _, name := range known {
		if slices.Contains(lost, name) {
			if err := forgetVolume(s.Cluster, name); err != nil {
				return s.ClusterDirError(fmt.Errorf("give up the volume %s: %w", name, err))
			}
		}
	}
	return nil
}

func forgetVolume(cluster *clusterdir.Dir, name string) error {
	if err := cluster.KnowVolume(lostPrefix + name); err != nil {
		return err
	}
	dir, err := cluster.Root().OpenDir(clusterdir.VolumesName)
	if err != nil {
		return err
	}
	return errors.Join(dir.Rmdir(name), dir.Sync(), dir.Close())
}

// requireAllVolumes keeps a rebuild from dropping the topics of a volume that is not mounted.
func requireAllVolumes(s *stores.Stores, unidentified, lost []string) error {
	for _, name := range unidentified {
		if !slices.Contains(lost, name) {
			return fmt.Errorf("volume %s has no identity file: mount it; if it is new, leave it out of --log-dirs for this command; "+
				"if it is lost, add --lost-volume %[1]s", name)
		}
	}
	known, err := s.Cluster.KnownVolumes()
	for _, name := range known {
		if _, configured := s.Volumes.Member(name); !configured {
			return fmt.Errorf("this command needs the volume %s: add it to --log-dirs, or if it is gone for good, add --lost-volume %[1]s", name)
		}
	}
	return err
}
