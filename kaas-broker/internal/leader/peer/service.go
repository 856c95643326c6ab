package peer

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// Service is what each broker does for the others. It answers for what it leads itself and passes
// nothing on, so that no question goes in circles. An answer may be lost: each method may be
// repeated.
//
// What is led elsewhere is a [*NotHereError], or coordinator.ErrNotCoordinator for the slots of the
// coordinator. The end of ctx ends the wait for an answer, not what was begun.
type Service interface {
	// Release hands a partition over: it is committed, its manifest is written and its claim is
	// gone when it returns nil. A leadership of another epoch is left alone: ErrOtherEpoch.
	Release(ctx context.Context, key Key, epoch int32) error
	// WriteMarkers ends a transaction in partitions that are led here, with one error for each: as
	// coordinator.Delivery.
	WriteMarkers(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error
	// PeersV2 are for the coordinator's slots. A *coordinator.Coordinator has these methods.
	coordinator.PeersV2
	// Forward executes a client's request on the controller, or on the broker that it names, and
	// returns the body of the response.
	Forward(ctx context.Context, r Request) ([]byte, error)
	// Reach connects back to the asking broker, at its address for peers, and returns why it
	// cannot; nothing if it can. After an error that is not known.
	Reach(ctx context.Context, node int32, address string) (problem string, err error)
}

// Key names a partition, or the slot of the coordinator with that number where Topic is uuid.Nil.
type Key = assignment.Key

// Request is a client's request that another broker has taken.
type Request struct {
	Node         int32  // the broker that passes it on
	Key, Version int16  // of the Kafka API
	Body         []byte // without the header
	ClientID     string
	Listener     string       // on which the client is connected, by its name
	Subject      auth.Subject // the client; the controller decides what it may do
	// Own is set when the asking broker wants this itself: it has allowed it already, or there is no
	// client.
	Own     bool
	Timeout time.Duration // that the client allows
	ID      string        // the same for each repeat
	// Epoch and Generation are the version of the assignment that the asking broker works by.
	Epoch      int32
	Generation int64
}
