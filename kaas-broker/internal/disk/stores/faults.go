package stores

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/trial"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// NewProver returns the prover that tests whether the directories fence. peers is that of
// trial.Options.
func (s *Stores) NewProver(peers func() []trial.Peer) *trial.Prover {
	c := s.options.Config
	o := trial.Options{Node: c.BrokerID, Peers: peers, Logger: s.options.Logger}
	if !c.Storage.AllowUnsafe {
		o.Refuse = s.Volumes.Refuse
	}
	// Even inside the data directory, the cluster directory may be another mount.
	o.Volumes = []trial.Volume{{Name: volumes.ClusterDir, Path: c.ClusterDir, Open: s.reopenCluster}}
	for _, v := range s.Volumes.Members() {
		o.Volumes = append(o.Volumes, trial.Volume{Name: v.Name, Path: v.Path, Open: func() (vfs.Dir, error) {
			volume, err := s.Volumes.Mounted(v.Name)
			if err != nil {
				return nil, err
			}
			return volume.OpenDir(".")
		}})
	}
	return trial.New(o)
}
