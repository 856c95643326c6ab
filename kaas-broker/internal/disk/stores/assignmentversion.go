package stores

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/jsonsum"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// assignmentVersionName is in the data directory, so that it also outlasts a restore of the whole
	// cluster directory. Earlier releases ignore it, which only leaves its version lower.
	assignmentVersionName = ".kaas-assignment"
	// assignmentVersionTimeout keeps a data volume that hangs from blocking an election.
	assignmentVersionTimeout = 2 * time.Second
	// repairEpochs is more than the controller epochs by which a cluster directory can be ahead of the
	// version in its data directory.
	repairEpochs = 1 << 16
)

// clusterRecord is what the data directory remembers of its cluster directory. Earlier releases read
// and write only the version.
type clusterRecord struct {
	assignment.Version
	// Policy is a version of the users and ACLs that was stored. The assignment cannot prove that,
	// because it also names a revocation that a full volume has kept in memory.
	Policy assignment.Version `json:"policy,omitzero"`
	// ClusterDir is the path of a cluster directory outside of the data directory.
	ClusterDir string `json:"clusterDir,omitempty"`
	Slots      int    `json:"coordinatorPartitions,omitempty"`
}

// readClusterRecord returns the zero value if the file is missing or damaged.
func readClusterRecord(dataDir vfs.Dir) (r clusterRecord) {
	data, err := vfs.ReadFile(dataDir, assignmentVersionName, 8<<10)
	if cmp.Or(err, jsonsum.Check(data), json.Unmarshal(data, &r)) != nil {
		return clusterRecord{}
	}
	return r
}

// Versions are what the controller's files have reached. A file with a lower version is an older copy.
type Versions struct {
	Assignment, Policy assignment.Version
}

// RecordedVersions returns the last recorded versions, or zero if none can be read.
func (s *Stores) RecordedVersions(ctx context.Context) Versions {
	ctx, cancel := context.WithTimeout(ctx, assignmentVersionTimeout)
	defer cancel()
	var record clusterRecord
	if err := s.inDataDir(ctx, func(root vfs.Dir) error { record = readClusterRecord(root); return nil }); err != nil {
		return Versions{}
	}
	return Versions{Assignment: record.Version, Policy: record.Policy}
}

// ClaimForRepair claims the cluster directory with an epoch that no other copy of it has. Once the
// repair has recorded its version, brokers of every release refuse those copies as outdated. Their
// coordinators could otherwise commit the transactions that the repair aborts.
func (s *Stores) ClaimForRepair(ctx context.Context) error {
	var record clusterRecord
	if err := s.inDataDir(ctx, func(root vfs.Dir) error { record = readClusterRecord(root); return nil }); err != nil {
		return err
	}
	s.Slots.recorded.Store(int32(record.Slots))
	return s.Claim.takeAbove(ctx, storage.Epoch(record.Epoch)+repairEpochs)
}

// RecordVersions stores the results of assignment.Store.Stored and policy.Store.Stored. A repair passes
// no policy, and so accepts the present one.
//
// The file appears by a rename. A late write of a replaced controller does no harm, because its
// lower versions refuse no valid file.
func (s *Stores) RecordVersions(ctx context.Context, v Versions) error {
	record := clusterRecord{Version: v.Assignment, Policy: v.Policy, Slots: int(s.Slots.recorded.Load())}
	if c := s.options.Config; isSeparate(c) {
		record.ClusterDir, _ = filepath.Abs(c.ClusterDir) // only a hint
	}
	data, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return s.inDataDir(ctx, func(root vfs.Dir) error {
		return vfs.WriteFileAtomic(root, assignmentVersionName, append(jsonsum.Add(data), '\n'))
	})
}

func (s *Stores) inDataDir(ctx context.Context, work func(vfs.Dir) error) error {
	return vfs.BoundedCall{Grace: time.Second}.Run(ctx, func() error {
		root, err := s.Data.OpenDir(".")
		if err != nil {
			return err
		}
		return errors.Join(work(root), root.Close())
	})
}
