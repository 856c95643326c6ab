package active

import (
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Quorum describes the controller and the brokers that follow it, for Kafka's tools that ask about
// the controller quorum. No broker votes in kaas, so this is only a report: the assignment takes
// the place of Kafka's metadata log.
type Quorum struct {
	Leader    int32              // the controller's node id
	Decided   assignment.Version // the newest assignment
	Followers []Follower         // the live brokers by id, including the controller
}

// Follower is a live broker, which is one that is not fenced.
type Follower struct {
	Node    int32
	Applied assignment.Version // the assignment that it has applied
	Heard   time.Time          // when its last message arrived, or else when the term began
}

// Quorum returns the version of the assignment that each live broker has applied.
func (o *Controller) Quorum() Quorum {
	q := Quorum{Leader: o.options.Node, Decided: o.options.Assignments.Current().Version}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(o.brokers)) {
		// leads means that the broker is not fenced, even if it has no partition.
		if b := o.brokers[id]; b.leads() {
			q.Followers = append(q.Followers, Follower{Node: id, Applied: b.said.Applied, Heard: b.heard})
		}
	}
	return q
}
