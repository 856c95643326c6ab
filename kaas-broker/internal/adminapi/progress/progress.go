// Package progress defines what the leaders of mirrored partitions report to the active controller.
package progress

import (
	"time"

	"github.com/google/uuid"
)

// Partition is the state of a partition of a mirror topic on its leader.
type Partition struct {
	Topic     uuid.UUID // the id in this cluster
	Partition int32

	// Following is false once the partition has been promoted, at PromotedOffset.
	Following      bool
	PromotedOffset int64

	LogStart, LastStable, HighWatermark int64
	// SourceHighWatermark is the latest that this leader has seen, or -1.
	SourceHighWatermark int64
	// Behind is the age of the newest high watermark of the source that is durable here. Until this
	// leader has reached one it is negative at first, and then an upper bound from the manifest.
	Behind time.Duration
	// Missed counts the offsets that the source deleted before they were copied.
	Missed int64
	// MissedAtMillis is the Unix time at which Missed last grew, or 0 if that is unknown.
	MissedAtMillis int64

	// Verified means that the divergence check has passed, and that no fetch has failed since.
	Verified bool
	// Failure says why the partition has stopped and needs a resync. It is empty if it has not.
	Failure string
	// Waiting is the latest error that is being retried, such as a source that is down.
	Waiting string
}
