// Package backupstate stores what a cluster knows about its backups, in the cluster directory.
// Snapshots leave the file out, so a restored cluster owns no backups.
package backupstate

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	fileName = "backup.json"
	maxBytes = 1 << 20
	// maxSeries bounds the file. The series that was used longest ago is dropped.
	maxSeries = 16
)

// State is the content of the file.
type State struct {
	// LastBackup is the time of the newest snapshot that was deleted as backed up.
	LastBackup time.Time `json:"lastBackup"`
	// LastElsewhere is set if the last backup is on the file system of a volume. It is the time of
	// the last one that is not, or zero.
	LastElsewhere *time.Time `json:"lastElsewhere,omitempty"`
	// Confirmed is the id of the snapshot that was last deleted as backed up.
	Confirmed string `json:"confirmed,omitempty"`
	// Series lists the backups that count as this cluster's own.
	Series []Series `json:"series,omitempty"`
	// Repaired tells a restored or repaired cluster from an empty one with the same id. Disowned means
	// that it had tried to back up before.
	Repaired bool `json:"repaired,omitzero"`
	Disowned bool `json:"disowned,omitzero"`
	// Run is the id of the run that holds the lease, and Started its start time.
	Run     string    `json:"run,omitempty"`
	Started time.Time `json:"started,omitzero"`
	// Failure says why the run at FailedAt has failed. The next successful backup clears both.
	Failure  string    `json:"failure,omitempty"`
	FailedAt time.Time `json:"failedAt,omitzero"`
}

// Damaged is a verdict on a repository. It is stored as a series whose only id is NAME:VERDICT.
const Damaged = "damaged"

// Series is the backups of one host in one repository.
type Series struct {
	Name string   `json:"name"`
	Own  []string `json:"own"`
}

// Own returns the ids of the cluster's own backups in a series.
func (s *State) Own(series string) []string {
	if i := slices.IndexFunc(s.Series, func(other Series) bool { return other.Name == series }); i >= 0 {
		return s.Series[i].Own
	}
	return nil
}

// SetOwn replaces the ids of the cluster's own backups in a series.
func (s *State) SetOwn(series string, ids []string) {
	others := slices.DeleteFunc(s.Series, func(other Series) bool { return other.Name == series })
	s.Series = append(others[max(len(others)+1-maxSeries, 0):], Series{series, ids})
}

type stored struct {
	Version int `json:"version"`
	State
}

// Read returns the zero State for a missing or damaged file. The cluster then owns no backups.
func Read(cluster vfs.Dir) (State, error) {
	data, err := vfs.ReadFile(cluster, fileName, maxBytes)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return State{}, fmt.Errorf("read %s: %w", fileName, err)
	}
	var file stored
	if cmp.Or(jsonsum.Check(data), json.Unmarshal(data, &file)) != nil {
		file = stored{}
	}
	return file.State, nil
}

// Write replaces the file. The caller holds the claim on the cluster directory, and checks it afterwards.
//
// The file appears by a rename, but a replaced controller may still write an earlier state. The
// last backup then looks older than it is, or a run fails visibly because its lease or its
// ownership is gone.
func Write(cluster vfs.Dir, s State) error {
	data, err := json.Marshal(stored{Version: 1, State: s})
	if err == nil {
		err = vfs.WriteFileAtomic(cluster, fileName, append(jsonsum.Add(data), '\n'))
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", fileName, err)
	}
	return nil
}

// Clear makes the cluster disown all backups, and marks it as repaired. It also drops LastBackup, by
// which a cluster owns the backups that have no tags. Findings about repositories stay, with the last
// failure. A repeated call has the same result.
func Clear(cluster vfs.Dir) (usedBackups bool, _ error) {
	cleared := State{Repaired: true}
	if _, err := cluster.Stat(fileName); !errors.Is(err, fs.ErrNotExist) {
		s, _ := Read(cluster) // an unreadable file is replaced too
		cleared.Disowned = !reflect.DeepEqual(s, cleared)
		for _, series := range s.Series {
			if slices.Contains(series.Own, series.Name+":"+Damaged) {
				cleared.Series, cleared.Failure, cleared.FailedAt = append(cleared.Series, series), s.Failure, s.FailedAt
			}
		}
	}
	return cleared.Disowned, Write(cluster, cleared)
}
