// Package softdelete defines how a client lists and restores soft-deleted topics, for which Kafka's
// API has no request. Both use configuration keys that other brokers do not know, so Apache Kafka
// and older releases refuse a restore instead of creating an empty topic.
package softdelete

import "github.com/google/uuid"

const (
	// ListKey is a broker setting that is described only to a client that asks for nothing else,
	// with DescribeConfigs v4 or later. Its value is a JSON array of Topic on the active controller,
	// and null on other brokers.
	ListKey = "kaas.deleted.topics"
	// RestoreKey restores a soft-deleted topic if it is the only setting of a topic in CreateTopics.
	// The value is the id of the deleted topic, as a UUID.
	RestoreKey = "kaas.restore.topic.id"
)

// Topic is a soft-deleted topic.
type Topic struct {
	Name       string    `json:"name"`
	ID         uuid.UUID `json:"id"`
	Partitions int       `json:"partitions"`
	// SecondsLeft is how much longer the records are retained. It may be ten minutes too high.
	SecondsLeft int64 `json:"secondsLeft"`
}
