package repair

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// forgetVolumes lets empty directories take the place of lost volumes. A volume that still has its
// identity file is recorded again when it is opened, and loses nothing.
//
// Atomic? Each removal is. Repeatable? Yes. Other writers? The lock excludes brokers, which only add
// the name of a volume that they have open. Name again? Yes, for the replacement.
func (r *repair) forgetVolumes(s *stores.Stores, lost []string) error {
	known, err := s.Cluster.KnownVolumes()
	if err != nil {
		return err
	}
	for _, name := range lost {
		if !slices.Contains(known, name) {
			if _, configured := s.Volumes.Member(name); !configured && r.restore == nil {
				r.reportf("volume %s: the cluster directory does not list it, so there is nothing to give up", name)
			}
			continue
		}
		dir, err := s.Cluster.Root().OpenDir(clusterdir.VolumesName)
		if err == nil {
			err = errors.Join(dir.Rmdir(name), dir.Sync(), dir.Close())
		}
		if err != nil {
			return fmt.Errorf("give up the volume %s: %w", name, err)
		}
	}
	return nil
}

// requireAllVolumes keeps a rebuild from dropping the topics of a volume that is not mounted.
func requireAllVolumes(s *stores.Stores, unstamped, lost []string) error {
	for _, name := range unstamped {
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
