package storage

import (
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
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

// InitEmptyPartition is InitPartition for a directory that the caller's own Mkdir has made. It
// saves the listing by which InitPartition makes sure that the directory has had no leader, because
// that Mkdir proves the same. It also succeeds if another caller has initialized the partition
// meanwhile, and the first leader has removed this caller's temporary file as garbage.
//
// It is exported for the other packages of this module. Programs do not need it.
func InitEmptyPartition(dir vfs.Dir, floor Epoch) error {
	return (&manifest.Manifest{Epoch: floor}).WriteFirst(dir)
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

// BoundJournal returns the name of the journal that a partition is bound to, or "". The segments of
// a bound partition can lack acknowledged records until it has been taken over.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func BoundJournal(dir vfs.Dir) (name string, err error) {
	_, m, err := manifest.ReadHighest(dir)
	if err != nil || m == nil || m.Journal == nil {
		return "", err
	}
	return m.Journal.Name, nil
}

// ReadMirrorState returns the mirror state at a partition's recovery point. It changes nothing.
//
// Errors: ErrNoManifest, ErrDeleted, ErrFutureVersion, *CorruptionError, *StorageError.
func ReadMirrorState(dir vfs.Dir) (MirrorState, error) {
	_, m, err := manifest.ReadHighest(dir)
	if err != nil {
		return MirrorState{}, err
	}
	if m == nil {
		return MirrorState{}, fmt.Errorf("%s: %w", dir.Path(), ErrNoManifest)
	}
	return describeMirror(&m.Mirror), nil
}

// ReadRemoteState returns what a partition's manifest says of its remote segments, or nil if the
// partition does not use the remote store. It changes nothing.
//
// Errors: ErrNoManifest, ErrDeleted, ErrFutureVersion, *CorruptionError, *StorageError.
func ReadRemoteState(dir vfs.Dir) (*RemoteState, error) {
	_, m, err := manifest.ReadHighest(dir)
	if err != nil {
		return nil, err
	}
	if m == nil {
		return nil, fmt.Errorf("%s: %w", dir.Path(), ErrNoManifest)
	}
	return m.Remote, nil
}

// RemoveClaim removes another leader's claim from dir, and confirms that the claim then fails the
// check that its leader makes. A file system can stop fencing while brokers run, for example when a
// trash is switched on. The result is nil also if the claim was gone already, ErrRemovalUnnoticed
// if the file system definitely does not fence, and otherwise a *StorageError. The caller syncs dir
// and lists it again.
//
// It is exported for the other packages of this module. Programs do not need it.
func RemoveClaim(dir vfs.Dir, name string) error { return claim.Remove(dir, name) }
