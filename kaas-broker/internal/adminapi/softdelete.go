package adminapi

import (
	"time"

	"github.com/google/uuid"
)

// Apache Kafka and older releases do not know these keys, so they refuse a restore instead of
// creating an empty topic.
const (
	// DeletedTopicsKey is a broker setting that is described only to a client that asks for nothing
	// else, with DescribeConfigs v4 or later. Its value is a JSON array of DeletedTopic on the active
	// controller, and null on other brokers.
	DeletedTopicsKey = "kaas.deleted.topics"
	// RestoreTopicKey restores a soft-deleted topic if it is the only setting of a topic in
	// CreateTopics. The value is the id of the deleted topic, as a UUID.
	RestoreTopicKey = "kaas.restore.topic.id"
)

// DeletedTopic is a soft-deleted topic.
type DeletedTopic struct {
	Name       string    `json:"name"`
	ID         uuid.UUID `json:"id"`
	Partitions int       `json:"partitions"`
	// SecondsLeft is how much longer the records are retained.
	SecondsLeft int64 `json:"secondsLeft"`
	// Paused means that a repair has stopped SecondsLeft, so the topic does not expire.
	Paused bool `json:"paused,omitzero"`
	// Expires is when SecondsLeft ends if the cluster keeps running. It is not sent to clients.
	Expires time.Time `json:"-"`
}
