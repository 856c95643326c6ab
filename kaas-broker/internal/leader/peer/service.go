package peer

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// Service is what each broker does for the others. A broker answers only for what it leads and
// forwards nothing, so that requests cannot loop. A response may be lost, so each method may be
// repeated.
//
// A partition that another broker leads gives a [*NotHereError], and such a coordinator slot gives
// coordinator.ErrNotCoordinator. The end of ctx ends the wait for a response, but not the
// operation.
type Service interface {
	// Release hands a partition over: it is committed, its manifest is written and its claim is
	// gone when it returns nil. A leadership of another epoch is left alone: ErrOtherEpoch.
	Release(ctx context.Context, key Key, epoch int32) error
	// WriteMarkers ends a transaction in partitions that are led here, with one error for each: as
	// coordinator.Delivery.
	WriteMarkers(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error
	Appender
	// PeersV2 are for the coordinator's slots. A *coordinator.Coordinator has these methods.
	coordinator.PeersV2
	// Forward executes a client's request on the controller, or on the broker that it names, and
	// returns the body of the response.
	Forward(ctx context.Context, r Request) ([]byte, error)
	// Reach connects back to the calling broker at its peer address. problem is why that failed, or
	// empty if it succeeded. After an error the result is unknown.
	Reach(ctx context.Context, node int32, address string) (problem string, err error)
}

// Appender writes the records that brokers produce themselves.
type Appender interface {
	// Append returns nil when a batch is durable in a partition. A repeat writes it again, and the
	// caller must not reuse its memory. Every error but ErrInvalidRecords is worth a retry.
	Append(ctx context.Context, to Key, records batch.Batch) error
}

// Key names a partition, or the slot of the coordinator with that number where Topic is uuid.Nil.
type Key = assignment.Key

// Request is a client's request that another broker has received and forwards.
type Request struct {
	Node         int32  // the broker that passes it on
	Key, Version int16  // of the Kafka API
	Body         []byte // without the header
	ClientID     string
	Listener     string       // on which the client is connected, by its name
	Subject      auth.Subject // the client; the controller decides what it may do
	// Own marks a request of the forwarding broker itself: that broker has authorized it already,
	// or there is no client.
	Own     bool
	Timeout time.Duration // that the client allows
	ID      string        // the same for each repeat
	// Epoch and Generation are the version of the assignment that the forwarding broker has
	// applied.
	Epoch      int32
	Generation int64
}
