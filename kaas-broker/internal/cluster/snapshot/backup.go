package snapshot

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// backupName is the file in the cluster directory with the time of the last backup. Earlier releases
// ignore it.
const (
	backupName     = "backup.json"
	maxBackupBytes = 1 << 20
)

type backupFile struct {
	Version    int       `json:"version"`
	LastBackup time.Time `json:"lastBackup"`
}

// readLastBackup returns the zero time for a missing or damaged file, which the next backup replaces.
func readLastBackup(cluster vfs.Dir) (time.Time, error) {
	data, err := vfs.ReadFile(cluster, backupName, maxBackupBytes)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return time.Time{}, fmt.Errorf("read %s: %w", backupName, err)
	}
	var file backupFile
	if cmp.Or(jsonsum.Check(data), json.Unmarshal(data, &file)) != nil {
		file = backupFile{}
	}
	return file.LastBackup, nil
}

// writeLastBackup stores the time.
//
// Atomic? The file appears by a rename. Repeatable? Yes. Other writers? A replaced controller may write
// an earlier time, which makes the backup look older than it is. Names again? Yes, with that result.
func writeLastBackup(cluster vfs.Dir, at time.Time) error {
	data, err := json.Marshal(backupFile{Version: 1, LastBackup: at})
	if err == nil {
		err = vfs.WriteFileAtomic(cluster, backupName, append(jsonsum.Add(data), '\n'))
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", backupName, err)
	}
	return nil
}
