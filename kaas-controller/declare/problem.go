package declare

import (
	"fmt"

	"github.com/google/uuid"
)

// CoordinatorTopic is the Topic of a Problem in a coordinator partition.
const CoordinatorTopic = "__coordinator"

// Problem is a fault that needs an operator. Brokers of different releases exchange it as JSON.
type Problem struct {
	Kind ProblemKind `json:"kind"`
	// Broker is the node id of the broker that reports it, the lowest if several do.
	Broker int32 `json:"broker"`
	// Volume is the name of the volume that Message is about, if any.
	Volume string `json:"volume,omitempty"`
	// Topic is the name of the topic that Message names, if any.
	Topic string `json:"topic,omitempty"`
	// Prefix is that of the TopicLimit that Message is about, if any.
	Prefix string `json:"prefix,omitempty"`
	// TopicID and Partition identify a damaged partition. A coordinator partition has no id.
	TopicID   uuid.UUID `json:"topicId,omitzero"`
	Partition int32     `json:"partition,omitempty"`
	// Offline is set if a damaged partition is not served. Otherwise only reads of the damaged
	// records fail.
	Offline bool `json:"offline,omitempty"`
	// Warning is set if the kind has SeverityWarning, for readers that do not know the kind.
	Warning bool `json:"warning,omitempty"`
	// Message is one line that names the fault and the next step.
	Message string `json:"message"`
}

// Severity is that of the kind, unless Warning is set.
func (p Problem) Severity() Severity {
	if p.Warning {
		return SeverityWarning
	}
	return p.Kind.Class().Severity
}

// Line is the message for a list of the whole cluster. It names the broker where that matters.
func (p Problem) Line() string {
	if p.Kind.Class().Scope == ScopeBroker {
		return fmt.Sprintf("broker %d: %s", p.Broker, p.Message)
	}
	return p.Message
}
