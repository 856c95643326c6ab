package declare

import "github.com/google/uuid"

// ProblemKind classifies a Problem. Later releases may add kinds.
type ProblemKind string

const (
	// VolumeFull means that a volume refuses records: it lacks free space or inodes, or a quota is
	// exhausted.
	VolumeFull ProblemKind = "VolumeFull"
	// PartitionDamaged means that stored data of a partition is corrupt or missing.
	PartitionDamaged ProblemKind = "PartitionDamaged"
	// RevocationPending means that revoked access is still in force, may be, or returns at a restart.
	RevocationPending ProblemKind = "RevocationPending"
	// OtherProblem is described by its message alone.
	OtherProblem ProblemKind = "Other"
)

// CoordinatorTopic is the Topic of a Problem in a coordinator partition.
const CoordinatorTopic = "__coordinator"

// Problem is a fault that needs an operator. Brokers of different releases exchange it as JSON.
type Problem struct {
	Kind ProblemKind `json:"kind"`
	// Broker is the node id of the broker that reports it, the lowest if several do.
	Broker int32 `json:"broker"`
	// Volume is the name of the volume that is full.
	Volume string `json:"volume,omitempty"`
	// Topic is the name of the topic that Message names, if any.
	Topic string `json:"topic,omitempty"`
	// TopicID and Partition identify a damaged partition. A coordinator partition has no id.
	TopicID   uuid.UUID `json:"topicId,omitzero"`
	Partition int32     `json:"partition,omitempty"`
	// Offline is set if a damaged partition is not served. Otherwise only reads of the damaged
	// records fail.
	Offline bool `json:"offline,omitempty"`
	// Message is one line that names the fault and the next step.
	Message string `json:"message"`
}
