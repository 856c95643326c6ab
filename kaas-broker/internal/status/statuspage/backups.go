package statuspage

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// Backups are the cluster's snapshots, and the time of its last backup.
type Backups struct {
	Snapshots  []ClusterSnapshot `json:"snapshots,omitempty"`
	LastBackup time.Time         `json:"last_backup,omitzero"`
}

// ClusterSnapshot is a row of kaas snapshots list.
type ClusterSnapshot struct {
	Name       string    `json:"name"`
	Created    time.Time `json:"created,omitzero"`
	Expires    time.Time `json:"expires,omitzero"`
	Partitions int       `json:"partitions"`
	Bytes      int64     `json:"bytes"`
	Missing    int       `json:"missing"`    // partitions
	Unreadable bool      `json:"unreadable"` // only the name is known
}

// backupsOf accepts nil.
func backupsOf(list *adminapi.SnapshotList) (b Backups) {
	if list == nil {
		return b
	}
	for _, s := range list.Snapshots {
		b.Snapshots = append(b.Snapshots, ClusterSnapshot{s.Name, s.Created, s.Expires, s.Partitions, s.Bytes, len(s.Missing), s.Error != ""})
	}
	b.LastBackup = list.LastBackup
	return b
}
