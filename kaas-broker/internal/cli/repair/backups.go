package repair

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/backupstate"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
)

// disownBackups keeps a drill, or a cluster that has lost a volume, from replacing the original's
// backups. The advice is unconditional, because these volumes may predate the first backup.
func (r *repair) disownBackups(s *stores.Stores) error {
	r.advisef("with kaas backups create, further backups are refused; unless this is a copy beside the original, " +
		"check the records and then run: kaas backups adopt")
	return backupstate.Clear(s.Cluster.Root())
}
