package repair

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/backupstate"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
)

// disownBackups keeps a drill, or a cluster that has lost a volume, from replacing the original's
// backups. A cluster directory that is restored or rebuilt cannot tell whether there are any.
func (r *repair) disownBackups(s *stores.Stores, choices Choices) error {
	hadState, err := backupstate.Clear(s.Cluster.Root())
	if hadState || choices.Restore != nil || choices.RebuildClusterDir {
		r.advisef("with kaas backups create, further backups are refused; unless this is a copy beside the original, " +
			"check the records and then run: kaas backups adopt")
	}
	return err
}
