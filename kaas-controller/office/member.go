package office

import (
	"context"
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// What ends a session, or refuses one.
var (
	// ErrReplaced means that a newer process serves this node id. The older one must end.
	ErrReplaced = errors.New("a newer process serves this node id")
	// ErrRejoined means that the same process has opened a newer session.
	ErrRejoined = errors.New("the broker has opened a newer session")
	// ErrEnded means that this broker is no controller any more, or not yet: look for the
	// controller and join again.
	ErrEnded = errors.New("this broker is not the controller")
	// ErrNotJoined means that a broker asked that has no session. It must join first.
	ErrNotJoined = errors.New("the broker has no session with the controller")
)

// Hello is who a broker is. It is the first thing that a session says.
type Hello struct {
	Node        int32 // 0 or higher
	Incarnation int64 // of its process: of two with one node id, the higher serves it
	Rack        string
	Listeners   []assignment.Endpoint // where clients reach it
	Peer        string                // where other brokers do, as host:port
}

// Key names a partition of a topic, or a slot of the coordinator.
type Key = assignment.Key

// Slot is the key of a slot of the coordinator.
func Slot(number int32) Key { return assignment.SlotKey(number) }

// Led is a partition that a broker holds the claim of.
type Led struct {
	Key
	Epoch int32 // the leader epoch of that claim
	// Home is where the partition lies. One with a higher copy than the assignment's says that the
	// partition has been moved. Zero for slots.
	Home assignment.Home
}

// Report is what a broker says about itself: at once when something changed, else each second.
type Report struct {
	Applied  assignment.Version // the assignment that it works by
	Reached  bool               // clients have reached it lately
	Stalled  bool               // a file call of it hangs
	Draining bool               // it is about to end, and waits until nothing is assigned to it
	// HeartbeatAge is the time since it last wrote to the cluster directory without delay. A broker
	// that does not measure it reports 0, and so counts as able to write.
	HeartbeatAge time.Duration
	// RoundTrip is the time to the controller and back, as the session last measured it; 0 if it has
	// not. It is only shown to operators.
	RoundTrip time.Duration
	// Volumes are those that it can use, all but the default one, in order. Partitions on others are
	// for brokers that can.
	Volumes []string
	// Standby is why the broker asks to lead nothing; empty if it does not.
	Standby assignment.Standby
	// Probes has an entry for each online volume. A broker without any is never found slow or failing.
	Probes []Probe
	// Load is the latest measurement; a session sends it only when the pointer changes. While an
	// available broker reports nil, no partition moves for load.
	Load *Load
	// Led is everything that it leads now, in any order and without repeats: what is missing is led
	// no more. The slice belongs to the office from then on.
	Led []Led
}

// Member is one session of a broker, as the controller sees it. Its methods may be called at the
// same time.
type Member interface {
	// Report takes what the broker says. It never blocks. After the session has ended it does
	// nothing.
	Report(report Report)
	// Next waits for an assignment that is newer than after, and returns the newest; the zero
	// Version is older than all. An error ends the session for good: ErrReplaced, ErrRejoined,
	// ErrEnded, or that of ctx.
	Next(ctx context.Context, after assignment.Version) (*assignment.Assignment, error)
	// Leave says that the session has ended. A second call does nothing. Reset means that the other
	// end has reset or closed the connection, so that its process may be dead: the office then
	// dials the broker once. Otherwise the broker is silent from now on, and may join again.
	Leave(reset bool)
}
