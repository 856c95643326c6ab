package active

import (
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// This file shows operators the state of each broker, and how it came about. No decision depends on
// it. A heartbeat here is a Report that has arrived over the broker's session, unless it is called
// a directory heartbeat.

// The history of each broker is bounded: about a minute of heartbeats, and 10 KiB in all.
const (
	heartbeatsKept = 64
	changesKept    = 32
)

// Heartbeat is a summary of one Report.
type Heartbeat struct {
	Time        time.Time     // of arrival
	Previous    time.Time     // when the heartbeat before arrived; zero for the first
	RoundTrip   time.Duration // see Report
	Incarnation int64
	Applied     assignment.Version // the assignment that the broker had applied
	Leading     int                // how many partitions and slots it led

	Reached, Stalled, Draining bool // see Report
}

// StateChange is a change of a broker's state. It carries its own evidence, because it is kept for
// longer than the heartbeats.
type StateChange struct {
	Time        time.Time
	From, To    assignment.BrokerState
	Reason      string
	Incarnation int64
	// LastHeartbeat is when the broker's last report had arrived; zero if none had.
	LastHeartbeat time.Time
	// LastDirectoryHeartbeat is the Changed of its DirectoryHeartbeat; zero if it had none.
	LastDirectoryHeartbeat time.Time
}

// BrokerStatus is the active controller's view of a broker.
type BrokerStatus struct {
	assignment.Broker
	Reason string    // for its state
	Last   Heartbeat // zero if this controller has received none
	// Slow is set while the broker waits for a volume far longer than another broker does. After
	// that, a backoff may still keep the broker a standby.
	Slow bool
	// CannotWrite is set while it cannot write to a volume that another broker can write to.
	CannotWrite bool
}

// BrokerHistory is what the active controller remembers of a broker, oldest first.
type BrokerHistory struct {
	BrokerStatus
	Since      time.Time // when this controller began
	Heartbeats []Heartbeat
	Changes    []StateChange
}

// Brokers returns the status of all brokers, including fenced ones, in order of their ids.
func (o *Controller) Brokers() []BrokerStatus {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := make([]BrokerStatus, 0, len(o.brokers))
	for _, id := range slices.Sorted(maps.Keys(o.brokers)) {
		all = append(all, o.brokers[id].status())
	}
	return all
}

// History returns a broker's recent heartbeats and state changes, and false for an unknown broker.
func (o *Controller) History(node int32) (BrokerHistory, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	b := o.brokers[node]
	if b == nil {
		return BrokerHistory{}, false
	}
	return BrokerHistory{
		BrokerStatus: b.status(), Since: o.began,
		Heartbeats: slices.Clone(b.heartbeats), Changes: slices.Clone(b.changes),
	}, true
}

func (b *broker) status() BrokerStatus {
	s := BrokerStatus{Broker: b.Broker, Reason: b.reason(), Last: b.lastHeartbeat(), Slow: b.fault == assignment.Slow}
	for _, w := range b.writes {
		s.CannotWrite = s.CannotWrite || w.blocked
	}
	return s
}

// reason explains the broker's present state. b.why explains only the last change of state, so it
// cannot say why a broker whose reports have stopped is still not fenced.
func (b *broker) reason() string {
	switch {
	case b.State == assignment.Fenced && b.why == "": // its state has never changed
		return "it is joining for the first time"
	case b.State == assignment.Fenced:
		return b.why
	case b.cutOff:
		return "its heartbeats have stopped on the network, but continue in the cluster directory"
	case b.silent:
		return "its heartbeats have stopped on the network, and the cluster directory is inconclusive"
	case b.State == assignment.Alive && b.reported:
		return "its heartbeats arrive"
	default:
		return b.why
	}
}

func (b *broker) lastHeartbeat() Heartbeat {
	if len(b.heartbeats) == 0 {
		return Heartbeat{}
	}
	return b.heartbeats[len(b.heartbeats)-1]
}

func (b *broker) recordHeartbeat(r Report, now time.Time) {
	b.heartbeats = appendBounded(b.heartbeats, heartbeatsKept, Heartbeat{
		Time: now, Previous: b.lastHeartbeat().Time, RoundTrip: r.RoundTrip, Incarnation: b.Incarnation,
		Applied: r.Applied, Leading: len(r.Led), Reached: r.Reached, Stalled: r.Stalled, Draining: r.Draining,
	})
}

// recordChange adds a change of state to the history. It must be called while b.State is still the
// old state.
func (b *broker) recordChange(to assignment.BrokerState, reason string, dirHeartbeat DirectoryHeartbeat, now time.Time) {
	b.changes = appendBounded(b.changes, changesKept, StateChange{
		Time: now, From: b.State, To: to, Reason: reason, Incarnation: b.Incarnation,
		LastHeartbeat: b.lastHeartbeat().Time, LastDirectoryHeartbeat: dirHeartbeat.Changed,
	})
}

// appendBounded appends element, and first drops the oldest one if the list has limit elements.
func appendBounded[T any](list []T, limit int, element T) []T {
	if len(list) == limit {
		list = slices.Delete(list, 0, 1)
	}
	return append(list, element)
}
