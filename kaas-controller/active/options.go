package active

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Options configure a Controller. Each field is required unless its comment says otherwise.
type Options struct {
	Node        int32           // the broker that is controller
	Assignments AssignmentStore // stores the assignment
	// Check fails if the controller has lost its claim on the cluster directory, which makes it the
	// active one. Any error ends the term, even an inconclusive one. It must return within a few
	// seconds. nil: no other process can be controller.
	Check func() error
	// DirectoryHeartbeats returns the directory heartbeats of all brokers as they were read lately;
	// none if nothing was read yet. It must not block. nil: none.
	DirectoryHeartbeats func() []DirectoryHeartbeat
	// Refuses reports whether an address refuses a connection, which means that no process listens
	// there. nil: the function Refuses of this package.
	Refuses func(ctx context.Context, address string) bool
	// Arrived is called with partitions that brokers lead in a location with a higher copy number than
	// the assignment has: they have been moved to another volume, and the callee must record that.
	// It must not block. It is called again each second until the assignment has the new location. nil:
	// partitions are never moved.
	Arrived func([]Led)
	// Sizes is called with each Report.Sizes that is not empty. It must not block. May be nil.
	Sizes func([]PartitionSize)
	// Dead lists brokers that count as dead until they join. It is for the replaced controller, if
	// its heartbeat had stopped or its port refused connections, and not if it removed its
	// heartbeat itself. May be empty.
	Dead []int32
	// GraceEnd is the earliest time at which Run may return ErrCutOff, which asks the controller to
	// resign because it is cut off from other brokers. Without this delay, brokers that cannot
	// reach each other would cause constant failovers. Zero: from the start.
	GraceEnd time.Time
	// MinLoad is the load above which a broker may shed partitions; see Load. With 0 or less,
	// partitions never move for load.
	MinLoad int64
	// ReportOnly is asked before each decision, and must not block. While it is true, slowness,
	// broken links and repeated failures make no broker a standby. Brokers that are dead or cannot
	// write still lose their partitions. nil: false.
	ReportOnly func() bool
	Logger     zerolog.Logger
}

// AssignmentStore keeps the assignment. *assignment.Store implements it for a cluster directory. When the
// store ends, the caller must cancel the context of Run.
type AssignmentStore interface {
	Current() *assignment.Assignment
	// Tell publishes a change of brokers, slots or leaders. edit may run more than once.
	Tell(edit func(*assignment.Draft)) *assignment.Assignment
	// Watch sends to ch after each publication, without blocking.
	Watch(ch chan<- struct{}) (stop func())
}

// DirectoryHeartbeat is a broker's heartbeat in the cluster directory. A live broker renews it
// every second, and removes it in a clean shutdown.
type DirectoryHeartbeat struct {
	Node        int32
	Incarnation int64     // of the process that made it
	Reached     bool      // clients have reached that process lately
	Changed     time.Time // when it was last seen to change, or to appear
	Still       bool      // the heartbeat of another broker has changed three times since then
}

// Refuses dials an address once and reports whether the connection was refused.
func Refuses(ctx context.Context, address string) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return errors.Is(err, syscall.ECONNREFUSED)
	}
	_ = conn.Close() // nothing was sent
	return false
}
