package delivery

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
)

// Leader is who leads a partition or slot.
type Leader struct {
	Node    int32 // -1 for no broker
	Epoch   int32
	Address string // for peers, as host:port; empty when not known
}

// Leaders is this broker's view of partition leadership.
type Leaders interface {
	// Leader returns false for a partition that this broker does not know. A partition whose claim
	// this broker holds is its own, whatever the assignment says. Leader never blocks.
	Leader(key peer.Key) (Leader, bool)
	// TopicGone asks the controller about a topic that this broker does not know. True means
	// that it is deleted or soft-deleted. An error means that the answer is unknown.
	TopicGone(ctx context.Context, id uuid.UUID) (bool, error)
}

// Remote finds the service of a peer by its address, as peer.Client.At does.
type Remote func(address string) peer.Service

// peerTimeout is how long one call to a peer may take. The coordinator asks again only when all
// calls have ended, and a frozen peer must not keep it from finding the next leader. Repeats do no
// harm.
const peerTimeout = 5 * time.Second

var (
	errNoLeader = errors.New("no leader is known")
	errBehind   = errors.New("partition is not known here yet")
)
