package adminapi

import (
	"time"

	"github.com/google/uuid"
)

// RestoreRequest brings a soft-deleted topic back.
type RestoreRequest struct {
	Topic  string    `json:"topic"`
	ID     uuid.UUID `json:"id"`
	DryRun bool      `json:"dryRun,omitzero"`
	// Request is random, and the same when the client repeats the request, which then succeeds again.
	Request string `json:"request,omitempty"`
}

// RestoredTopic answers a RestoreRequest.
type RestoredTopic struct {
	// Partitions is 0 for a client without DescribeConfigs on the topic.
	Partitions int32 `json:"partitions,omitzero"`
}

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
