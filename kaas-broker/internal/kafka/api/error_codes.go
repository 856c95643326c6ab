package api

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/decompression"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/fetchsession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// codes says which Kafka error stands for which Go error. The first row that errors.Is finds
// counts, so what wraps others comes first. A *kerr.Error in the chain stands for itself; what is
// in no row is UNKNOWN_SERVER_ERROR.
var codes = [...]struct {
	err  error
	code *kerr.Error
}{
	// ownership
	{ownership.ErrTakingOver, kerr.NotLeaderForPartition},
	{ownership.ErrUnavailable, kerr.KafkaStorageError},
	{ownership.ErrUnknownPartition, kerr.UnknownTopicOrPartition},
	// groups, whose errors wrap what happened to the slot's partition
	{coordinator.ErrFeatureDisabled, kerr.UnsupportedVersion},
	{coordinator.ErrMetadataTooLarge, kerr.OffsetMetadataTooLarge},
	{coordinator.ErrCommitTooLarge, kerr.InvalidCommitOffsetSize},
	{group.ErrNotAvailable, kerr.CoordinatorNotAvailable}, // may wrap what another coordinator has said
	{coordinator.ErrLoading, kerr.CoordinatorLoadInProgress},
	{coordinator.ErrNotCoordinator, kerr.NotCoordinator},
	{coordinator.ErrInvalidGroupID, kerr.InvalidGroupID},
	{coordinator.ErrNonEmptyGroup, kerr.NonEmptyGroup},
	{coordinator.ErrGroupNotFound, kerr.GroupIDNotFound},
	{coordinator.ErrSubscribed, kerr.GroupSubscribedToTopic},
	{coordinator.ErrUnstableOffset, kerr.UnstableOffsetCommit},
	{group.ErrIllegalGeneration, kerr.IllegalGeneration},
	{group.ErrInconsistentProtocol, kerr.InconsistentGroupProtocol},
	{group.ErrUnknownMember, kerr.UnknownMemberID},
	{group.ErrSessionTimeout, kerr.InvalidSessionTimeout},
	{group.ErrRebalancing, kerr.RebalanceInProgress},
	{group.ErrMemberIDRequired, kerr.MemberIDRequired},
	{group.ErrGroupMaxSize, kerr.GroupMaxSizeReached},
	{group.ErrFencedInstance, kerr.FencedInstanceID},
	{consumer.ErrCommitVersion, kerr.UnsupportedVersion},
	{consumer.ErrInvalidRequest, kerr.InvalidRequest},
	{consumer.ErrFencedEpoch, kerr.FencedMemberEpoch},
	{consumer.ErrUnreleasedInstance, kerr.UnreleasedInstanceID},
	{consumer.ErrUnsupportedAssignor, kerr.UnsupportedAssignor},
	{consumer.ErrStaleEpoch, kerr.StaleMemberEpoch},
	{consumer.ErrInvalidRegex, kerr.InvalidRegularExpression},
	{streams.ErrInvalidTopology, kerr.StreamsInvalidTopology},
	// transactions
	{coordinator.ErrInvalidProducerEpoch, kerr.InvalidProducerEpoch}, // wraps that the producer was fenced
	{coordinator.ErrProducerFenced, kerr.ProducerFenced},
	{coordinator.ErrInvalidTransactionRequest, kerr.InvalidRequest},
	{coordinator.ErrInvalidTransactionState, kerr.InvalidTxnState},
	{coordinator.ErrInvalidProducerIDMapping, kerr.InvalidProducerIDMapping},
	{coordinator.ErrInvalidTransactionTimeout, kerr.InvalidTransactionTimeout},
	{coordinator.ErrConcurrentTransactions, kerr.ConcurrentTransactions},
	{coordinator.ErrTransactionalIDNotFound, kerr.TransactionalIDNotFound},
	// metadata store and catalog
	{metastore.ErrTopicExists, kerr.TopicAlreadyExists},
	{metastore.ErrUnknownTopic, kerr.UnknownTopicOrPartition},
	{metastore.ErrDeclarationsUnread, kerr.LeaderNotAvailable},
	{metastore.ErrUnknownPartition, kerr.UnknownTopicOrPartition},
	{metastore.ErrInvalidPartitions, kerr.InvalidPartitions},
	{metastore.ErrPartitionLimit, kerr.PolicyViolation},
	{metastore.ErrConfigLimit, kerr.PolicyViolation},
	{metastore.ErrGuarded, kerr.PolicyViolation},
	{metastore.ErrInvalidConfig, kerr.InvalidConfig},
	{metastore.ErrCordoned, kerr.InvalidRequest},
	{volumes.ErrUnknown, kerr.LogDirNotFound},
	{volumes.ErrOffline, kerr.KafkaStorageError},
	{clusterdir.ErrFenced, kerr.NotController}, // another controller has taken over
	{metastore.ErrNoController, kerr.NotController},
	{policy.ErrNotStored, kerr.RequestTimedOut},
	{policy.ErrTooLarge, kerr.PolicyViolation},
	{scram.ErrMechanism, kerr.UnsupportedSaslMechanism},
	{scram.ErrUnacceptable, kerr.UnacceptableCredential},
	{active.ErrUnconfirmed, kerr.RequestTimedOut},
	{active.ErrEnded, kerr.NotController},
	{assignment.ErrUncertain, kerr.RequestTimedOut},
	{assignment.ErrEnded, kerr.KafkaStorageError},
	{catalog.ErrInvalidName, kerr.InvalidTopicException},
	{catalog.ErrReservedName, kerr.TopicAuthorizationFailed},
	{decompression.ErrTooLarge, kerr.KafkaStorageError},
	// what producers send
	{batch.ErrCorrupt, kerr.CorruptMessage},
	{batch.ErrTooLarge, kerr.MessageTooLarge},
	{batch.ErrLargerThanSegment, kerr.RecordListTooLarge},
	{batch.ErrInvalidTimestamp, kerr.InvalidTimestamp},
	{batch.ErrUnsupportedFormat, kerr.UnsupportedForMessageFormat},
	{batch.ErrUnsupportedCompression, kerr.UnsupportedCompressionType},
	{batch.ErrInvalidRecord, kerr.InvalidRecord},
	{storage.ErrOutOfOrderSequence, kerr.OutOfOrderSequenceNumber},
	{storage.ErrFirstSequence, kerr.NotEnoughReplicas}, // every client retries it at the same broker
	{storage.ErrTooManyProducers, kerr.NotEnoughReplicas},
	{storage.ErrProducerEpoch, kerr.InvalidProducerEpoch},
	{storage.ErrInvalidTransaction, kerr.InvalidTxnState},
	{storage.ErrCoordinatorEpoch, kerr.TransactionCoordinatorFenced},
	// the log
	{ownership.ErrElsewhere, kerr.NotLeaderForPartition}, // behind the groups: their errors may wrap it
	{storage.ErrRemote, kerr.KafkaStorageError},
	{storage.ErrOffsetOutOfRange, kerr.OffsetOutOfRange},
	{storage.ErrFollowing, kerr.PolicyViolation},
	{storage.ErrFenced, kerr.NotLeaderForPartition},
	{storage.ErrClosed, kerr.NotLeaderForPartition},
	{storage.ErrDeleted, kerr.UnknownTopicOrPartition},
	{storage.ErrMoved, kerr.NotLeaderForPartition},
	{storage.ErrStalled, kerr.KafkaStorageError},
	{storage.ErrStorageFull, kerr.KafkaStorageError},
	{storage.ErrNoManifest, kerr.KafkaStorageError},
	{storage.ErrFutureVersion, kerr.KafkaStorageError},
	{storage.ErrForeignVolume, kerr.KafkaStorageError},
	{vfs.ErrMountLost, kerr.KafkaStorageError},
	// fetch sessions
	{fetchsession.ErrNotFound, kerr.FetchSessionIDNotFound},
	{fetchsession.ErrEpoch, kerr.InvalidFetchSessionEpoch},
	{fetchsession.ErrTopicIDs, kerr.FetchSessionTopicIDError},
	// share sessions and acknowledgements
	{sharesession.ErrNotFound, kerr.ShareSessionNotFound},
	{sharesession.ErrEpoch, kerr.InvalidShareSessionEpoch},
	{sharesession.ErrLimit, kerr.ShareSessionLimitReached},
	{sharepartition.ErrInvalidBatch, kerr.InvalidRequest},
	{sharepartition.ErrRecordState, kerr.InvalidRecordState},
	{sharepartition.ErrUnloaded, kerr.NotLeaderForPartition},
	// time
	{protocol.ErrNoRoom, kerr.RequestTimedOut},
	{context.DeadlineExceeded, kerr.RequestTimedOut},
	{context.Canceled, kerr.RequestTimedOut}, // the client has disconnected, and gets no response
}

// codeOf is the Kafka error code of an error; 0 for nil.
func codeOf(err error) int16 {
	if err == nil {
		return 0
	}
	return kafkaError(err).Code
}

func kafkaError(err error) *kerr.Error {
	if own := (*kerr.Error)(nil); errors.As(err, &own) {
		return own
	}
	if resigned(err) {
		return kerr.NotController
	}
	for i := range codes {
		if errors.Is(err, codes[i].err) {
			return codes[i].code
		}
	}
	if failed := (*storage.StorageError)(nil); errors.As(err, &failed) {
		return kerr.KafkaStorageError
	}
	if isDamage(err) {
		return kerr.KafkaStorageError
	}
	if file := (*fs.PathError)(nil); errors.As(err, &file) { // a full volume, for example
		return kerr.KafkaStorageError
	}
	return kerr.UnknownServerError
}

// resigned is true for a store that was closed, as opposed to one that ended with a second error.
func resigned(err error) bool {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err == assignment.ErrEnded //nolint:errorlint // errors.Is also finds it beside a cause
}

func isDamage(err error) bool {
	_, is := errors.AsType[*storage.CorruptionError](err)
	return is || errors.Is(err, storage.ErrNoManifest)
}

// readError makes damage in a partition that is still served CORRUPT_MESSAGE, as in Kafka, so that a
// consumer reports it. p may be nil. Damage that has ended the leadership stays KAFKA_STORAGE_ERROR,
// which clients retry: the next takeover may restore the records from the journal.
func readError(p *storage.Partition, err error) error {
	if err != nil && p != nil && isDamage(err) && p.Err() == nil {
		return fmt.Errorf("%w: %w", kerr.CorruptMessage, err)
	}
	return err
}

// oldestWithStorageError names, by API key, the first version whose clients know
// KAFKA_STORAGE_ERROR as retriable. Older ones get NOT_LEADER_OR_FOLLOWER, which makes them try
// again too.
var oldestWithStorageError = map[int16]int16{keyProduce: 4, keyFetch: 6}

// codeFor is codeOf for a request of the given key and version.
func codeFor(key, version int16, err error) int16 {
	code := codeOf(err)
	if code == kerr.KafkaStorageError.Code && version < oldestWithStorageError[key] {
		return kerr.NotLeaderForPartition.Code
	}
	return code
}

// maxMessage bounds an error message, in bytes: old versions count them in 16 bits.
const maxMessage = 1024

// plainly is the code of an error with Kafka's own words for it.
func plainly(err error) (code int16, message *string) {
	known := kafkaError(err)
	return known.Code, shortened(known.Description)
}

// errorAt is one of several results, or the error of them all.
func errorAt(results []error, i int, whole error) error {
	if whole != nil {
		return whole
	}
	return results[i]
}

// messageOf is the text that goes with a code to the client; nil where the code says everything.
func messageOf(err error) *string {
	if _, bare := err.(*kerr.Error); bare { //nolint:errorlint // a wrapped one has more to say
		return nil
	}
	text := err.Error()
	if rejected := (*batch.RejectedError)(nil); errors.As(err, &rejected) {
		text = rejected.Message
	}
	return shortened(text)
}

func shortened(text string) *string {
	if len(text) > maxMessage {
		text = text[:maxMessage]
	}
	return &text
}
