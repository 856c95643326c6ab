package office

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Options describe an office. Without a comment that says otherwise, each is needed.
type Options struct {
	Node   int32  // the broker that is controller
	Ledger Ledger // required
	// Check asks whether the controller's claim stands. An error, also one of an unknown fate, ends
	// the office. It must return within some seconds. nil: no other process can be controller.
	Check func() error
	// Signs returns the directory heartbeats of all brokers as they were read lately; none if
	// nothing was read yet. It must not block. nil: none.
	Signs func() []Sign
	// Refuses asks once whether an address refuses connections: then no process serves it. nil:
	// Refuses of this package.
	Refuses func(ctx context.Context, address string) bool
	// Arrived is called with partitions that brokers lead in a home with a higher copy number than
	// the assignment has: they have been moved to another volume, and the callee must record that.
	// It must not block. It is called again each second as long as that is so. nil: partitions are
	// never moved.
	Arrived func([]Led)
	// Dead are brokers that are known to be dead, unless they join: the controller that this one
	// replaces, if its file stood still or its port refused connections. One that removed its file
	// is not dead.
	Dead []int32
	// Settled is from when on Run may return ErrCutOff. Without it, brokers that do not reach each
	// other would hand the office round. Zero: from the start.
	Settled time.Time
	// MinLoad is the load above which a broker may shed partitions; see Load. With 0 or less,
	// partitions never move for load.
	MinLoad int64
	Logger  zerolog.Logger
}

// Ledger keeps the assignment. *assignment.Ledger does it for a cluster directory. When it ends,
// the context of Run has to end.
type Ledger interface {
	Current() *assignment.Assignment
	// Tell publishes a change of brokers, slots or leaders. edit may run more than once.
	Tell(edit func(*assignment.Draft)) *assignment.Assignment
	// Watch sends to ch after each publication, without waiting for it.
	Watch(ch chan<- struct{}) (stop func())
}

// Sign is a broker's heartbeat in the cluster directory. A live broker renews it every second, and
// removes it in a clean shutdown.
type Sign struct {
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
