package clusterview

import (
	"slices"
	"sync/atomic"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Options configure a view. All are required. The functions are called for each partition of a
// response and never block.
type Options struct {
	Node int32 // the node id of this broker
	// Advertised is where clients of a listener reach this broker. After a restart the assignment
	// has the addresses of the previous process for a moment.
	Advertised func(listener string) (host string, port int32)
	// Outside reports whether a listener gets its addresses from the platform.
	Outside func(listener string) bool
	// Assignment is the newest assignment that this broker knows, and never nil.
	Assignment func() *assignment.Assignment
	// Own is the epoch of this broker's newest leadership of a partition, -1 if it had none, and
	// whether it still leads. The topic uuid.Nil stands for the coordinator's slots.
	Own func(topic uuid.UUID, partition int32) (epoch int32, leads bool)
}

// View implements api.Cluster. It is safe for concurrent use.
type View struct {
	options  Options
	members  atomic.Pointer[members]
	incoming atomic.Pointer[assignment.Assignment] // the last one of Follow
	losses   losses
}

var _ api.Cluster = (*View)(nil)

// members caches the brokers of one assignment in the form that handlers need.
type members struct {
	of      *assignment.Assignment
	brokers []api.Broker
	living  []int32 // node ids in order
}

// New returns the view of one broker.
func New(o Options) *View {
	return &View{options: o, losses: losses{of: map[assignment.Key]loss{}}}
}

// Brokers are all brokers of the assignment.
func (v *View) Brokers() []api.Broker { return v.membersOf(v.options.Assignment()).brokers }

// Controller returns the broker that wrote the assignment.
func (v *View) Controller() int32 { return v.options.Assignment().Controller }

// Leader returns the leadership of a partition. A topic that is out of service has no leaders.
func (v *View) Leader(topic *catalog.Topic, partition int32) api.Leadership {
	a := v.options.Assignment()
	t, known := a.Topic(topic.ID)
	if next := v.incoming.Load(); next != nil && (!known || t.State != assignment.Live || int(partition) >= len(t.Partitions)) {
		a = next // the catalog shows a new partition a moment before the assignment does
		t, known = a.Topic(topic.ID)
	}
	if !known || partition < 0 || int(partition) >= len(t.Partitions) {
		return api.Leadership{Leader: api.NoBroker, Epoch: -1, Assigned: api.NoBroker}
	}
	row, k := &t.Partitions[partition], assignment.Key{Topic: topic.ID, Partition: partition}
	led := v.leadership(a, topic.ID, partition, row)
	if t.State != assignment.Live {
		led.Leader = api.NoBroker
		return led
	}
	if led.Leader == api.NoBroker && v.endedHere(k, row) {
		v.losses.note(a, k, led.Epoch)
	}
	led.Lost = v.losses.when(a, k, led)
	return led
}

// endedHere reports whether this process has ended a leadership that the controller does not know
// to be over. A broker forgets a partition when it releases it.
func (v *View) endedHere(k assignment.Key, row *assignment.Partition) bool {
	self := v.options.Node
	if row.Assigned != self {
		return row.Leader == self
	}
	epoch, _ := v.options.Own(k.Topic, k.Partition)
	return epoch > row.Epoch || epoch == row.Epoch && row.Leader == self
}

// Coordinator returns the leader of the slot of a group or transactional id. While the slot moves,
// it returns the assigned broker: a client that asks there too early retries, but some clients give
// up a transaction when no coordinator is named.
func (v *View) Coordinator(id string) int32 {
	a := v.options.Assignment()
	if len(a.Slots) == 0 {
		return api.NoBroker
	}
	number := slot.Of(id, len(a.Slots))
	led := v.leadership(a, uuid.Nil, int32(number), &a.Slots[number])
	if led.Leader == api.NoBroker && v.lives(a, led.Assigned) {
		return led.Assigned
	}
	return led.Leader
}

func (v *View) lives(a *assignment.Assignment, node int32) bool {
	_, lives := slices.BinarySearch(v.membersOf(a).living, node)
	return lives
}

// leadership merges what the controller and this broker know of a partition. Every takeover raises
// the epoch, so the higher epoch is the newer. The local state is looked up only if the assignment
// names this broker for the partition, because most partitions belong to other brokers.
func (v *View) leadership(a *assignment.Assignment, topic uuid.UUID, partition int32, row *assignment.Partition) api.Leadership {
	led := api.Leadership{Leader: row.Leader, Epoch: row.Epoch, Assigned: row.Assigned}
	if self := v.options.Node; row.Leader == self || row.Assigned == self {
		epoch, leads := v.options.Own(topic, partition)
		switch {
		case leads && epoch >= row.Epoch:
			return api.Leadership{Leader: self, Epoch: epoch, Assigned: row.Assigned}
		case row.Leader == self || epoch > row.Epoch:
			led.Leader, led.Epoch = api.NoBroker, max(epoch, row.Epoch) // it has ended, and the next one is not known yet
		}
	}
	if !v.lives(a, led.Leader) {
		led.Leader = api.NoBroker
	}
	return led
}

// membersOf makes the list of brokers once for each assignment.
func (v *View) membersOf(a *assignment.Assignment) *members {
	if m := v.members.Load(); m != nil && m.of == a {
		return m
	}
	m := &members{of: a, brokers: make([]api.Broker, len(a.Brokers)), living: make([]int32, 0, len(a.Brokers))}
	for i := range a.Brokers {
		b := &a.Brokers[i]
		m.brokers[i] = api.Broker{NodeID: b.ID, Rack: b.Rack, Advertised: advertised(b.Listeners)}
		m.brokers[i].Fenced = b.State == assignment.Fenced
		if b.ID == v.options.Node {
			m.brokers[i].Advertised = v.options.Advertised
		}
		if b.State != assignment.Fenced && b.Standby == assignment.NoAddress && !hasPartitions(a, b.ID) {
			m.brokers[i].Advertised = v.insideOnly(m.brokers[i].Advertised)
		}
		if awaitsDNS(a, b) {
			m.brokers[i].Advertised = advertised(nil)
		}
		if b.State != assignment.Fenced {
			m.living = append(m.living, b.ID)
		}
	}
	v.members.Store(m)
	return m
}

// addressLookup is the type of api.Broker.Advertised.
type addressLookup = func(listener string) (host string, port int32)

// insideOnly hides a broker from the clients of outside listeners. They dial any listed broker, and
// Java's do not retry after a certificate that lacks its name.
func (v *View) insideOnly(lookup addressLookup) addressLookup {
	return func(listener string) (string, int32) {
		if v.options.Outside(listener) {
			return "", -1
		}
		return lookup(listener)
	}
}

// awaitsDNS reports whether to hide a broker from all clients. They resolve any listed name, and
// Java would cache an outdated answer for another 30 s. Some broker must stay listed.
func awaitsDNS(a *assignment.Assignment, b *assignment.Broker) bool {
	listed := func(other assignment.Broker) bool {
		return other.State == assignment.Alive && other.Standby != assignment.Settling
	}
	return b.State != assignment.Fenced && b.Standby == assignment.Settling &&
		slices.ContainsFunc(a.Brokers, listed) && !hasPartitions(a, b.ID)
}

// hasPartitions reports whether a broker leads a partition or a slot, or is about to.
func hasPartitions(a *assignment.Assignment, node int32) bool {
	has := func(p assignment.Partition) bool { return p.Leader == node || p.Assigned == node }
	return slices.ContainsFunc(a.Slots, has) || slices.ContainsFunc(a.Topics(), func(t *assignment.Topic) bool {
		return t.HoldsName() && slices.ContainsFunc(t.Partitions, has)
	})
}

func advertised(listeners []assignment.Endpoint) addressLookup {
	return func(name string) (string, int32) {
		for i := range listeners {
			if listeners[i].Name == name {
				return listeners[i].Host, listeners[i].Port
			}
		}
		return "", -1
	}
}
