package office

import (
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Quorum describes the controller and the brokers that follow it, for Kafka's tools that ask about
// the controller quorum.
type Quorum struct {
	Leader    int32              // the controller's node id
	Decided   assignment.Version // the newest assignment
	Followers []Follower         // the live brokers by id, including the controller
}

// Follower is a live broker.
type Follower struct {
	Node    int32
	Applied assignment.Version // the assignment that it has applied
	Heard   time.Time          // when its last message arrived
}

// Quorum returns the version of the assignment that each live broker has applied.
func (o *Office) Quorum() Quorum {
	q := Quorum{Leader: o.options.Node, Decided: o.options.Ledger.Current().Version}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(o.brokers)) {
		if b := o.brokers[id]; b.leads() {
			q.Followers = append(q.Followers, Follower{Node: id, Applied: b.said.Applied, Heard: b.heard})
		}
	}
	return q
}
