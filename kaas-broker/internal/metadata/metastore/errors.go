package metastore

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// What a caller branches on, besides catalog.ErrInvalidName, catalog.ErrReservedName and the errors
// of the assignment store (assignment.ErrNotBegun, assignment.ErrUncertain, assignment.ErrEnded).
var (
	// ErrTopicExists: there is a topic of that name (TOPIC_ALREADY_EXISTS).
	ErrTopicExists = errors.New("topic already exists")
	// ErrUnknownTopic: there is no topic of that name or id (UNKNOWN_TOPIC_OR_PARTITION).
	ErrUnknownTopic = errors.New("unknown topic")
	// ErrUnknownPartition: the topic has no such partition (UNKNOWN_TOPIC_OR_PARTITION).
	ErrUnknownPartition = errors.New("unknown partition")
	// ErrInvalidPartitions: the number of partitions is below one, too large, or not above the
	// present one (INVALID_PARTITIONS).
	ErrInvalidPartitions = errors.New("invalid number of partitions")
	// ErrPartitionLimit: the brokers cannot lead so many partitions (POLICY_VIOLATION).
	ErrPartitionLimit = errors.New("too many partitions for this cluster")
	// ErrGuarded: the topic's guard forbids clients this change (POLICY_VIOLATION).
	ErrGuarded = errors.New("not allowed")
	// ErrMirrored is an ErrGuarded: the change must wait until a mirror topic is promoted.
	ErrMirrored = fmt.Errorf("%w while mirroring", ErrGuarded)
	// ErrNotMirrored: the topic does not belong to the mirror, or is in another state.
	ErrNotMirrored = errors.New("the mirror cannot change the topic")
	// ErrInvalidConfig: a configuration's name or value is not valid (INVALID_CONFIG).
	ErrInvalidConfig = declare.ErrInvalidConfig
	// ErrInvalidVolumeBinding is an ErrInvalidConfig: a topic names a volume that is not there, or
	// nothing that it names or selects takes partitions.
	ErrInvalidVolumeBinding = declare.ErrInvalidVolumeBinding
	// ErrCordoned: the volume takes no further partitions.
	ErrCordoned = errors.New("volume is cordoned")
	// ErrCollision is a catalog.ErrInvalidName: the name differs from an existing topic's only in
	// dots and underscores, or in case if its volume ignores that.
	ErrCollision = fmt.Errorf("%w: it collides with another topic's", catalog.ErrInvalidName)
	// ErrNoController: no broker in the cluster can change topics now (NOT_CONTROLLER, after the
	// client's time).
	ErrNoController = errors.New("there is no controller")
)
