package active

import (
	"context"
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Errors that end or refuse a session.
var (
	// ErrReplaced means that a newer process serves this node id. The older one must exit.
	ErrReplaced = errors.New("a newer process serves this node id")
	// ErrRejoined means that the same process has opened a newer session.
	ErrRejoined = errors.New("the broker has opened a newer session")
	// ErrEnded means that this broker is no longer, or not yet, the active controller. The caller
	// should find the controller and join again.
	ErrEnded = errors.New("this broker is not the controller")
	// ErrNotJoined means that the calling broker has no session. It must join first.
	ErrNotJoined = errors.New("the broker has no session with the controller")
)

// Hello identifies a broker. It is the first message of a session.
type Hello struct {
	Node        int32 // 0 or higher
	Incarnation int64 // of its process: of two with one node id, the higher serves it
	Rack        string
	Listeners   []assignment.Endpoint // where clients reach it
	Peer        string                // where other brokers reach it, as host:port
}

// Key names a partition of a topic, or a slot of the coordinator.
type Key = assignment.Key

// Slot is the key of a slot of the coordinator.
func Slot(number int32) Key { return assignment.SlotKey(number) }

// Led is a partition whose claim a broker has.
type Led struct {
	Key
	Epoch int32 // the leader epoch of that claim
	// Location is where the partition is stored. A higher copy number than the assignment's means that
	// the partition has moved. It is zero for slots.
	Location assignment.Location
}

// Report is a broker's state. The broker sends it after each change, and otherwise each second.
//
// The controller calls a broker available if it is alive, and reports in a session that has not
// timed out. Only such a broker gets new partitions.
type Report struct {
	Applied  assignment.Version // the assignment that it has applied
	Reached  bool               // clients have reached it lately
	Stalled  bool               // one of its file calls hangs
	Draining bool               // it asks to lose its partitions, as in a shutdown
	// HeartbeatAge is the time since it last wrote to the cluster directory without delay. A broker
	// that does not measure it reports 0, and so counts as able to write.
	HeartbeatAge time.Duration
	// RoundTrip is the time to the controller and back, as the session last measured it; 0 if it has
	// not. It is only shown to operators.
	RoundTrip time.Duration
	// Volumes lists the volumes that the broker can use, sorted and without the default one. A
	// partition is assigned only to a broker that can use its volume.
	Volumes []string
	// Standby is why the broker asks to lead nothing; empty if it does not.
	Standby assignment.Standby
	// Probes describes the broker's writes to each online volume. A broker without any entry is
	// never found slow or failing.
	Probes []Probe
	// Evidence is the losses by which brokers are compared, or nil if the broker does not measure
	// them. While such a broker is available, the volumes of all brokers are instead compared by
	// Probe.Latency, Probe.Failing and Probe.Streak.
	Evidence *Evidence
	// Load is the latest measurement; a session sends it only when the pointer changes. While an
	// available broker reports nil, no partition moves for load.
	Load *Load
	// Sizes are those of the led partitions whose topic falls under a byte limit. A session may leave
	// out those that have not changed, for up to SizeInterval.
	Sizes []PartitionSize
	// Led lists all partitions that the broker leads now, without duplicates. The controller keeps the
	// slice, and sorts it unless it is in order of the keys.
	Led []Led
}

// Member is one session of a broker, as the controller sees it. Its methods are safe for concurrent
// use.
type Member interface {
	// Report passes on the broker's report. It never blocks, and does nothing after the session has
	// ended.
	Report(report Report)
	// Next waits for an assignment that is newer than after, and returns the newest; the zero
	// Version is older than all. An error ends the session for good: ErrReplaced, ErrRejoined,
	// ErrEnded, or that of ctx.
	Next(ctx context.Context, after assignment.Version) (*assignment.Assignment, error)
	// Leave says that the session has ended. A second call does nothing. The broker gets no new
	// partitions until it joins again, and after the session timeout it is suspected to be dead.
	//
	// reset says that the broker's end has reset or closed the connection, so its process may have
	// died. The controller then dials the broker for up to a second. If the connection is refused,
	// it fences the broker without waiting for the timeout.
	Leave(reset bool)
}
