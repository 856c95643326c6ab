package balancer

import (
	"cmp"
	"maps"
	"slices"
)

// Cluster is the input of Plan, which does not change it.
type Cluster struct {
	Brokers     []int32 // the brokers that may lead, in any order
	Leaving     []int32 // brokers that keep their partitions until others take them over
	Unreachable []int32 // unreachable brokers, which keep their partitions and get no new ones
	// Topics has the assigned broker's id for each partition of each topic. Any number that is not
	// a broker's id means unassigned.
	Topics [][]int32
	// Drain is how many partitions may move away from the brokers in Leaving.
	Drain int
	// Even is how many partitions may leave one of Brokers, only to make the cluster more even.
	Even int
	// Racks has the racks of Brokers and Leaving, and may be nil. A leaving broker's partitions stay
	// in its rack if possible, even if that leaves the cluster uneven until a later call.
	Racks map[int32]string

	// Suspects are eligible brokers that are left out of balancing. They keep their partitions, and
	// get one only if no other broker is eligible for it.
	Suspects []int32
	// Partitions has the shape of Topics. A missing entry is the zero Partition.
	Partitions [][]Partition
	// Separate is how many topics, from the first, are balanced apart from the others and without
	// racks. They never move to make up for another topic, and use Drain and Even first.
	Separate int
	// Loads has the load of each of Brokers, in any unit. If it is nil, nothing moves for load.
	Loads map[int32]float64
}

// Partition holds the constraints of one partition. The zero value has none.
type Partition struct {
	// Eligible are the brokers that may lead it, if they differ from Cluster.Brokers. They may be
	// leaving. Partitions with the same eligible brokers are balanced among those.
	Eligible []int32
	// Pin is the broker that must lead it. A pinned partition counts for no broker.
	Pin *int32
	// Leader is the broker that leads it now. It keeps the partition if the assigned one is gone.
	Leader *int32
	// CountsFor is the broker that had it before it moved for load. The partition counts for that
	// broker, so that evening out does not undo the move. Every Move ends that, unless its reason is
	// Overloaded.
	CountsFor *int32
	// Former is the broker that has lost it recently. It moves back once that broker can lead it. Until
	// then, it moves before other partitions for balance. The caller must end Former with a Move while
	// that broker can lead the partition.
	Former *int32
	// Weight is its share of its broker's load, and Sheddable lets it move for load.
	Weight    float64
	Sheddable bool
}

// Reason is why a partition moves.
type Reason string

// The reasons of a move.
const (
	Placed  Reason = "placed"  // it was unassigned, or its broker is gone or not eligible
	Drained Reason = "drained" // its broker is leaving
	Evened  Reason = "evened"  // its broker had more than others
	// DrainedInRack is Drained, with the new broker chosen for its rack.
	DrainedInRack Reason = "drained in rack"
	// Overloaded is the reason of Shed.
	Overloaded Reason = "overloaded"
	Returned   Reason = "returned" // its broker had too many partitions that count for others
	Pinned     Reason = "pinned"   // to Partition.Pin
	Restored   Reason = "restored" // to Partition.Former
	// Kept leaves the partition with Partition.Leader, or only ends Partition.CountsFor.
	Kept Reason = "kept"
)

// Move gives one partition to another broker. From equals To if only Partition.CountsFor or
// Partition.Former ends.
type Move struct {
	Topic, Partition int // where it is in Cluster.Topics
	From, To         int32
	Reason           Reason
}

// Plan returns the moves to make, in order of topics and partitions, with each partition at most
// once. The result is empty if nothing has to move, or if no broker can take partitions.
func Plan(c Cluster) []Move {
	c.Brokers = slices.Sorted(slices.Values(c.Brokers))
	p := planner{Cluster: c, moves: map[position]Move{}}
	for t, owners := range c.Topics {
		for i := range owners {
			p.add(position{t, i})
		}
	}
	for _, pool := range p.pools {
		p.balance(pool)
	}
	if len(p.moves) == 0 && c.Loads != nil {
		p.shed(p.poolOf(false, nil))
	}
	return slices.SortedFunc(maps.Values(p.moves), func(a, b Move) int {
		return cmp.Or(a.Topic-b.Topic, a.Partition-b.Partition)
	})
}

// planner is one call of Plan. Its Drain and Even are what is left of the limits.
type planner struct {
	Cluster
	pools []*pool
	moves map[position]Move
}

// position is where a partition is in Cluster.Topics.
type position struct{ topic, partition int }

func (p *planner) partition(at position) Partition {
	if at.topic < len(p.Partitions) && at.partition < len(p.Partitions[at.topic]) {
		return p.Partitions[at.topic][at.partition]
	}
	return Partition{}
}

// move replaces an earlier move of the same partition.
func (p *planner) move(at position, to int32, reason Reason) {
	p.moves[at] = Move{Topic: at.topic, Partition: at.partition, From: p.Topics[at.topic][at.partition], To: to, Reason: reason}
}

// add decides a pinned partition, and puts any other into its pool.
func (p *planner) add(at position) {
	owner := p.Topics[at.topic][at.partition]
	part := p.partition(at)
	if part.Pin != nil {
		if *part.Pin != owner || part.CountsFor != nil {
			p.move(at, *part.Pin, Pinned)
		}
		return
	}
	pool := p.poolOf(at.topic < p.Separate, part.Eligible)
	switch {
	case part.Leader != nil && *part.Leader != owner && !p.exists(pool, owner) && p.exists(pool, *part.Leader):
		owner = *part.Leader
		p.move(at, owner, Kept)
	case part.CountsFor == nil:
	case pool.keeps(owner) && pool.keeps(*part.CountsFor):
		owner = *part.CountsFor
	default:
		p.move(at, owner, Kept)
	}
	pool.members = append(pool.members, at)
	pool.owners = append(pool.owners, owner)
}

func (p *planner) exists(in *pool, id int32) bool {
	return in.keeps(id) || slices.Contains(p.Leaving, id)
}
