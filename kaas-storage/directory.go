package storage

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The functions of this file prepare or read a partition's directory without taking the partition
// over.

// Epoch numbers the leaderships of one partition: each takeover chooses one above all that came
// before. On the wire it is Kafka's leader epoch. Valid epochs are 0 to math.MaxInt32.
type Epoch = logdir.Epoch

// NoEpoch is Kafka's -1: the epoch is unknown, or is not checked.
const NoEpoch = logdir.NoEpoch

// InitPartition writes the first manifest of an empty partition. Its leaders start above floor. A
// cluster keeps that epoch floor above the epochs of its deleted partitions, so that a topic which
// is created again does not reuse them. A directory that has a manifest is left unchanged, so the
// call can be repeated.
//
// Errors: ErrNoManifest if the directory has had a leader but has no manifest, because an empty log
// would hide the loss; ErrDeleted if it is being deleted.
func InitPartition(dir vfs.Dir, floor Epoch) error {
	return manifest.Init(dir, &manifest.Manifest{Epoch: floor})
}

// InitFollowingPartition is InitPartition for a partition that follows a source: see
// Partition.AppendMirrored. floor must be above every leader epoch that the source will reach.
// Versions of this software from before mirrors refuse the partition until it is promoted.
func InitFollowingPartition(dir vfs.Dir, floor Epoch) error {
	return manifest.Init(dir, &manifest.Manifest{Epoch: floor, Mirror: manifest.Mirror{Phase: manifest.PhaseCopying, CaughtUp: time.Now().UnixMilli()}})
}

// HighestEpoch returns the highest epoch in any name of the directory, NoEpoch when there is none.
func HighestEpoch(dir vfs.Dir) (Epoch, error) {
	names, err := logdir.List(dir)
	if err != nil {
		return NoEpoch, err
	}
	return names.Highest, nil
}
