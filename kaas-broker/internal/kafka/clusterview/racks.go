package clusterview

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// rackDelay is how long partitions keep their racks after a change of the brokers or of any
// partition's rack. It outlasts the gap between two brokers of a rolling restart.
const rackDelay = 5 * time.Minute

// neverLed marks a partition that has had no leader yet. A leader without a rack is -1.
const neverLed = -2

// LeaderRacks tracks the racks of the partitions' leaders for the assignor of consumer groups. It
// lags behind on purpose, so that a failover or a rolling restart causes no rebalance while it
// lasts. It is safe for concurrent use.
type LeaderRacks struct {
	mu         sync.Mutex
	assignment *assignment.Assignment
	followed   *assignment.Assignment // the last one whose leaders all partitions have followed
	racks      consumer.Racks         // changes in place
	snapshot   *consumer.Racks        // a copy of racks; nil from a change until the next call of Current
	keepUntil  time.Time              // known partitions keep their racks until then
}

// NewLeaderRacks returns a tracker that knows no partitions.
func NewLeaderRacks() *LeaderRacks {
	empty := assignment.Empty()
	return &LeaderRacks{assignment: empty, followed: empty, racks: consumer.Racks{Leaders: map[uuid.UUID][]int32{}}}
}

// Apply takes each new assignment, in order.
func (r *LeaderRacks) Apply(a *assignment.Assignment) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.catchUp()
	before, stable := r.assignment, r.racks.Stable
	if !slices.EqualFunc(before.Brokers, a.Brokers, sameRole) {
		stable, r.keepUntil = false, time.Now().Add(rackDelay)
	}
	r.assignment = a
	r.update(before, stable, false)
}

// Current returns the same snapshot until its content changes.
func (r *LeaderRacks) Current() *consumer.Racks {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.catchUp()
	if r.snapshot == nil {
		r.snapshot = &consumer.Racks{Names: r.racks.Names, Leaders: maps.Clone(r.racks.Leaders), Stable: r.racks.Stable}
	}
	return r.snapshot
}

// sameRole includes Standby, because maintenance often begins with a drain.
func sameRole(a, b assignment.Broker) bool {
	return a.ID == b.ID && a.Incarnation == b.Incarnation && a.State == b.State && a.Standby == b.Standby
}

func (r *LeaderRacks) catchUp() {
	if r.followed == r.assignment || time.Now().Before(r.keepUntil) {
		return
	}
	if r.update(r.followed, true, true) {
		r.keepUntil = time.Now().Add(rackDelay)
	}
	r.followed = r.assignment
}

// update adds the partitions that are new since an earlier assignment, and drops the deleted ones. With
// follow, the others get the racks of their current leaders. It reports whether any partition has
// changed.
func (r *LeaderRacks) update(since *assignment.Assignment, stable, follow bool) (changed bool) {
	names, brokers := numberRacks(r.racks.Names, r.assignment.Brokers)
	for was, is := range affected(since, r.assignment) {
		id := cmp.Or(is, was).ID
		known, found := r.racks.Leaders[id]
		if t, exists := r.assignment.Topic(id); exists && t.HoldsName() {
			racks := topicRacks(t, known, brokers, follow)
			r.racks.Leaders[id] = racks
			changed = changed || !found || !slices.Equal(racks, known)
		} else {
			delete(r.racks.Leaders, id)
			changed = changed || found
		}
	}
	if changed || stable != r.racks.Stable || len(names) != len(r.racks.Names) {
		r.racks.Names = names
		r.racks.Stable = stable
		r.snapshot = nil
	}
	return changed
}

// numberRacks returns the rack of each unfenced broker. Known racks keep their numbers.
func numberRacks(known []string, brokers []assignment.Broker) (names []string, byBroker map[int32]int32) {
	names, byBroker = slices.Clip(known), make(map[int32]int32, len(brokers))
	for _, b := range brokers {
		if b.Rack != "" && !slices.Contains(names, b.Rack) {
			names = append(names, b.Rack)
		}
		if b.State != assignment.Fenced {
			byBroker[b.ID] = int32(slices.Index(names, b.Rack))
		}
	}
	return names, byBroker
}

func topicRacks(t *assignment.Topic, known []int32, brokers map[int32]int32, follow bool) []int32 {
	if !follow && len(known) == len(t.Partitions) && !slices.Contains(known, neverLed) {
		return known
	}
	racks := slices.Repeat([]int32{neverLed}, len(t.Partitions))
	copy(racks, known)
	for i := range racks {
		isNew := racks[i] == neverLed
		rack, found := brokers[t.Partitions[i].Leader]
		if !found && isNew {
			// A group may assign a new partition before its first leader has reported.
			rack, found = brokers[t.Partitions[i].Assigned]
		}
		if found && (isNew || follow) {
			racks[i] = rack
		}
	}
	return racks
}
