package storage

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
)

// The sentinel errors. Errors that the engine returns wrap one of these, a *StorageError, a
// *MirrorError or a *CorruptionError.
var (
	// ErrFenced: another leader claimed the partition with a higher epoch. Nothing more is
	// acknowledged here.
	ErrFenced = logdir.ErrFenced
	// ErrClosed: this leader closed or handed over the partition, or the Reader is closed.
	ErrClosed = errors.New("partition is closed")
	// ErrStalled: a file operation did not finish within Options.IODeadline; whether it will is
	// unknown.
	ErrStalled = errors.New("storage did not answer in time")
	// ErrStorageFull: the volume has no free space for more records. Reads still work.
	ErrStorageFull = logdir.ErrStorageFull
	// ErrOffsetOutOfRange: the offset is below the log start or above the log end.
	ErrOffsetOutOfRange = logdir.ErrOffsetOutOfRange
	// ErrNoRecord: the offset of Log.Get is in a gap that compaction or a repair has left, or is that
	// of a transaction marker.
	ErrNoRecord = errors.New("no record has this offset")
	// ErrConflict: Log.AppendAt has written nothing, because the log does not end at its offset.
	ErrConflict = errors.New("the log does not end at the expected offset")
	// ErrLocked: another writer holds the lock of WithLock.
	ErrLocked = errors.New("another writer has locked the log")
	// ErrRewritten: a repair or a restore has replaced the last record that a Reader has returned, or
	// the log was removed and created again. Open a new Reader to start over.
	ErrRewritten = logdir.ErrRewritten
	// ErrNotCached: the records are being loaded in the background, from the remote store or, with
	// ReadOptions.Loads, from a file server. Read again when Partition.Watch signals.
	ErrNotCached = errors.New("records are not loaded from the remote store yet")
	// ErrRemote: the remote store has failed, or an object is missing or damaged. The leadership goes
	// on, and a later call may succeed. From a Reader: only the remote store has the records.
	ErrRemote = logdir.ErrRemote
	// ErrOutOfOrderSequence: an idempotent producer's batch does not follow its last one, or has the
	// sequence numbers of other records (Kafka's OUT_OF_ORDER_SEQUENCE_NUMBER).
	ErrOutOfOrderSequence = logdir.ErrOutOfOrderSequence
	// ErrFirstSequence: the partition does not know the producer, and the batch may have overtaken an
	// earlier one. The producer must retry its unacknowledged batches in order; see
	// AppendOptions.Pipelined.
	ErrFirstSequence = errors.New("the partition does not know the producer, which must retry its oldest unacknowledged batch")
	// ErrTooManyProducers: the partition has its share of Options.MaxProducers, and none of them has
	// been idle for five minutes. A new producer must retry later.
	ErrTooManyProducers = errors.New("too many idempotent producers have written in the last five minutes")
	// ErrProducersDoNotFit: a takeover has found far more producers than Options.MaxProducers. Nothing is
	// lost, and it succeeds with a higher limit, or when other partitions have fewer.
	ErrProducersDoNotFit = recovery.ErrProducersDoNotFit
	// ErrProducerEpoch: the producer's epoch is below the one seen last (Kafka's
	// INVALID_PRODUCER_EPOCH).
	ErrProducerEpoch = logdir.ErrProducerEpoch
	// ErrInvalidTransaction: the append is a transactional batch whose transaction the coordinator
	// has not confirmed (AppendOptions.Verified), a plain batch of a producer that has a
	// transaction open, or a marker with a negative producer id or epoch (Kafka's
	// INVALID_TXN_STATE).
	ErrInvalidTransaction = errors.New("batch is not part of the producer's transaction")
	// ErrCoordinatorEpoch: a transaction marker without batch.Marker.Identity, such as an
	// administrator's abort, has a lower coordinator epoch than the producer's last marker (Kafka's
	// TRANSACTION_COORDINATOR_FENCED).
	ErrCoordinatorEpoch = errors.New("marker is of an earlier coordinator")
	// ErrFollowing: the partition is a mirror, and refuses local writes until it is promoted.
	ErrFollowing = errors.New("partition is a read-only mirror")
	// ErrNotFollowing: the partition is no mirror, or has stopped taking its source's batches; see
	// MirrorState.
	ErrNotFollowing = errors.New("partition does not follow a source")
	// ErrNoManifest: the directory was never prepared as a partition, or lost its manifests. It is
	// never taken over.
	ErrNoManifest = logdir.ErrNoManifest
	// ErrDeleted: the partition or log is being deleted.
	ErrDeleted = logdir.ErrDeleted
	// ErrMoved: the partition has left this directory for another volume; see MovedError.
	ErrMoved = logdir.ErrMoved
	// ErrFutureVersion: a file was written by a later version of this software.
	ErrFutureVersion = logdir.ErrFutureVersion
	// ErrForeignVolume: the volume's identity file names another cluster or another volume.
	ErrForeignVolume = logdir.ErrForeignVolume
	// ErrNoIdentity: the volume's identity file is missing, usually because the volume is
	// not mounted.
	ErrNoIdentity = logdir.ErrNoIdentity
	// ErrNotFencing: on this file system a leader would not notice a takeover, so no log is stored
	// on it.
	ErrNotFencing = logdir.ErrNotFencing
	// ErrRemovalUnnoticed: a new leader has removed a claim, and the claim still passes its check,
	// so the old leader would go on acknowledging. It matches ErrNotFencing too.
	ErrRemovalUnnoticed = logdir.ErrRemovalUnnoticed
)

// ErrSegmentRestored ends a leadership whose open segment another program has removed. The leader
// has written the file again, so the next takeover finds its records.
var ErrSegmentRestored = errors.New("the file was removed while it was in use, and has been restored")

// StorageError is a failed file operation. It ends the leadership of the affected partition.
// Its fields are listed at [logdir.StorageError].
type StorageError = logdir.StorageError //nolint:revive // storage.Error would say nothing where it is met

// CorruptionError is data on disk that contradicts what was durable. It stops a takeover: nothing
// is guessed or skipped.
// Its fields are listed at [logdir.CorruptionError].
type CorruptionError = logdir.CorruptionError

// withRemedy tells the user of a Log or a Reader what to do about damage. A broker has its own advice.
func withRemedy(err error) error {
	if !logdir.NeedsRepair(err) {
		return err
	}
	return fmt.Errorf("%w; restore a backup, or discard the damaged records with storage.WithRepair "+
		"(for a broker's partition, with kaas repair-partition)", err)
}

// MovedError is what Take returns for a partition that has moved. It names the new volume, and the
// epoch that identifies the directory there. It matches ErrMoved.
// Its fields are listed at [logdir.MovedError].
type MovedError = logdir.MovedError

// VolumeFullError says why a volume refuses writes. It matches ErrStorageFull.
// Its fields are listed at [logdir.VolumeFullError].
type VolumeFullError = logdir.VolumeFullError
