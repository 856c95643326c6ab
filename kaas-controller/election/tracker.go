package election

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// beatsBehind is how many times another broker must renew its heartbeat before an unchanged one
// counts as stopped; see BrokerHeartbeat.Still.
const beatsBehind = 3

// BrokerHeartbeat is a broker's heartbeat, as it was seen lately.
type BrokerHeartbeat struct {
	Node        int32
	Incarnation int64
	// Reached is set if that broker reports that clients have reached it recently.
	Reached bool
	// Changed is when the heartbeat was last seen to change, or else when it was first seen.
	Changed time.Time
	// Still reports that the heartbeat has stopped: that of some other broker has changed three times
	// since this one did. On a volume that hangs or is slow for all brokers, no heartbeat is still.
	Still bool
}

// heartbeatTracker follows the heartbeats of all brokers. It compares them with each other and not with a
// clock, because a slow volume delays them all, and a timeout would then declare every broker dead.
// The zero value has seen no broker.
type heartbeatTracker struct {
	known map[int32]*trackedBroker
}

// trackedBroker is what a heartbeatTracker knows of one broker's newest process.
type trackedBroker struct {
	heartbeat heartbeat
	changed   time.Time
	missed    map[int32]int // by node: how often that heartbeat has changed since this one did
}

// note records a listing. It drops heartbeats that are gone: their brokers have shut down cleanly.
func (t *heartbeatTracker) note(v view) {
	if t.known == nil {
		t.known = map[int32]*trackedBroker{}
	}
	maps.DeleteFunc(t.known, func(node int32, _ *trackedBroker) bool {
		_, listed := v.brokers[node]
		return !listed
	})
	var renewed []int32
	for node, s := range v.brokers {
		known, found := t.known[node]
		switch {
		case !found || known.heartbeat.incarnation != s.incarnation:
			t.known[node] = &trackedBroker{heartbeat: s, changed: v.began, missed: map[int32]int{}}
		case known.heartbeat != s:
			known.heartbeat = s
			known.changed = v.began
			clear(known.missed)
			renewed = append(renewed, node)
		}
	}
	// Each broker that has not renewed its heartbeat has missed one beat of each broker that has.
	for node, known := range t.known {
		if slices.Contains(renewed, node) {
			continue
		}
		for _, other := range renewed {
			known.missed[other]++
		}
	}
}

func (b *trackedBroker) still() bool {
	for _, missed := range b.missed {
		if missed >= beatsBehind {
			return true
		}
	}
	return false
}

// list returns all heartbeats in order of their nodes.
func (t *heartbeatTracker) list() []BrokerHeartbeat {
	all := make([]BrokerHeartbeat, 0, len(t.known))
	for node, known := range t.known {
		all = append(all, BrokerHeartbeat{
			Node: node, Incarnation: known.heartbeat.incarnation, Reached: known.heartbeat.detail == reachedWord,
			Changed: known.changed, Still: known.still(),
		})
	}
	slices.SortFunc(all, func(a, b BrokerHeartbeat) int { return cmp.Compare(a.Node, b.Node) })
	return all
}
