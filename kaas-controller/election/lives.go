package election

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// beatsBehind is how many times another broker must renew its heartbeat before an unchanged one
// counts as stopped; see Life.Still.
const beatsBehind = 3

// Life is a broker's heartbeat, as it was seen lately.
type Life struct {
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

// lives follows the heartbeats of all brokers. It compares them with each other and not with a
// clock, because a slow volume delays them all, and a timeout would then declare every broker dead.
// The zero value has seen no broker.
type lives struct {
	known map[int32]*life
}

// life is what lives knows of one broker's newest process.
type life struct {
	heartbeat heartbeat
	changed   time.Time
	missed    map[int32]int // by node: how often that heartbeat has changed since this one did
}

// note records a listing. It drops heartbeats that are gone: their brokers have shut down cleanly.
func (l *lives) note(v view) {
	if l.known == nil {
		l.known = map[int32]*life{}
	}
	maps.DeleteFunc(l.known, func(node int32, _ *life) bool {
		_, listed := v.brokers[node]
		return !listed
	})
	var renewed []int32
	for node, s := range v.brokers {
		known, found := l.known[node]
		switch {
		case !found || known.heartbeat.incarnation != s.incarnation:
			l.known[node] = &life{heartbeat: s, changed: v.began, missed: map[int32]int{}}
		case known.heartbeat != s:
			known.heartbeat = s
			known.changed = v.began
			clear(known.missed)
			renewed = append(renewed, node)
		}
	}
	// Each broker that has not renewed its heartbeat has missed one beat of each broker that has.
	for node, known := range l.known {
		if slices.Contains(renewed, node) {
			continue
		}
		for _, other := range renewed {
			known.missed[other]++
		}
	}
}

func (l *life) still() bool {
	for _, missed := range l.missed {
		if missed >= beatsBehind {
			return true
		}
	}
	return false
}

// list returns all heartbeats in order of their nodes.
func (l *lives) list() []Life {
	all := make([]Life, 0, len(l.known))
	for node, known := range l.known {
		all = append(all, Life{
			Node: node, Incarnation: known.heartbeat.incarnation, Reached: known.heartbeat.detail == reachedWord,
			Changed: known.changed, Still: known.still(),
		})
	}
	slices.SortFunc(all, func(a, b Life) int { return cmp.Compare(a.Node, b.Node) })
	return all
}
