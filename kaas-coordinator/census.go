package coordinator

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// maxListedID is the longest id, in bytes, of a group whose offsets a census lists. Each series of a
// metric repeats it.
const maxListedID = 1024

// Census counts what the slots that are served here hold, for metrics.
type Census struct {
	Groups map[group.State]int
	// ConsumerGroups are those among Groups that are of the consumer protocol.
	ConsumerGroups map[group.State]int
	// Transactions are those that are open, or whose markers are not all placed.
	Transactions map[txn.State]int
	// OldestTransaction is for how long the oldest of them has been open; 0 without one.
	OldestTransaction time.Duration
	Offsets           []GroupOffset
	// Uncommitted are the partitions without an offset of the topics that the groups read.
	Uncommitted []GroupPartition
	// OmittedOffsets is how many of both there are beyond their bounds.
	OmittedOffsets int
	// Members counts those of all groups, and SharePartitions the states of all share groups.
	Members, SharePartitions int
	// StreamsGroups are those among Groups that are streams groups.
	StreamsGroups map[group.State]int
	// LocalPartitions and RemotePartitions count the assigned partitions of the consumer groups whose
	// assignor considers racks, by whether their leader is in their member's rack.
	LocalPartitions, RemotePartitions int
	// ActiveGroups are the ids of the groups in both lists that are active (see OmittedActiveGroups).
	ActiveGroups []string
}

// GroupOffset is what a group has committed for one partition. For a share group it is the end
// offset minus the unfinished records, so that its distance from the high watermark is the lag.
type GroupOffset struct {
	Group string
	offset.Partition
	Offset int64
}

// Census looks at every slot that is served here, without waiting for storage. It lists so many
// offsets at most, and as many uncommitted partitions: those of whole groups, first the active ones
// (see OmittedActiveGroups), then the most recently used. It reads no other offsets, and lets requests
// run between two groups.
func (c *Coordinator) Census(maxOffsets int) Census {
	census := Census{
		Groups: map[group.State]int{
			group.Empty: 0, group.PreparingRebalance: 0, group.CompletingRebalance: 0, group.Stable: 0, group.Assigning: 0, group.Reconciling: 0,
		},
		ConsumerGroups: map[group.State]int{group.Empty: 0, group.Assigning: 0, group.Reconciling: 0, group.Stable: 0},
		StreamsGroups:  map[group.State]int{group.Empty: 0, group.NotReady: 0, group.Assigning: 0, group.Reconciling: 0, group.Stable: 0},
		Transactions:   map[txn.State]int{txn.Ongoing: 0, txn.PrepareCommit: 0, txn.PrepareAbort: 0},
	}
	now := c.options.Clock.Now()
	for _, led := range c.all() {
		if led.enter() != nil {
			continue // its new leader counts it
		}
		census.addTransactions(led, now)
		led.Unlock()
	}
	for _, g := range c.rankGroups() {
		c.addGroup(&census, &g, maxOffsets)
	}
	return census
}

// OldestTransaction is Census.OldestTransaction, without the cost of counting groups.
func (c *Coordinator) OldestTransaction() time.Duration {
	census, now := Census{Transactions: map[txn.State]int{}}, c.options.Clock.Now()
	for _, led := range c.all() {
		if led.enter() == nil {
			census.addTransactions(led, now)
			led.Unlock()
		}
	}
	return census.OldestTransaction
}

// addTransactions needs the slot's lock.
func (c *Census) addTransactions(led *leadership, now time.Time) {
	for _, t := range led.open {
		c.Transactions[t.State]++
		c.OldestTransaction = max(c.OldestTransaction, now.Sub(time.UnixMilli(t.Start)))
	}
}

func (c *Coordinator) addGroup(census *Census, g *rankedGroup, maxOffsets int) {
	census.Groups[g.state]++
	if g.groupType == group.Consumer {
		census.ConsumerGroups[g.state]++
		census.addLocality(g)
	}
	if g.groupType == group.Streams {
		census.StreamsGroups[g.state]++
	}
	census.Members += g.members
	census.SharePartitions += g.sharePartitions
	if len(g.id) > maxListedID {
		census.OmittedOffsets += g.offsets + g.uncommitted
		return
	}
	c.addOffsets(census, g, maxOffsets)
}

func (c *Coordinator) addOffsets(census *Census, g *rankedGroup, maxOffsets int) {
	var offsets []GroupOffset
	var uncommitted []GroupPartition
	room, uncommittedRoom := maxOffsets-len(census.Offsets), maxOffsets-len(census.Uncommitted)
	if g.offsets <= room {
		g.visit(func(*entry) {
			offsets = c.groupOffsets(g.led, g.id)
			if g.uncommitted <= uncommittedRoom {
				uncommitted = c.uncommitted(g.led, g.id)
			}
		})
	}
	if count := max(g.offsets, len(offsets)); count > room {
		census.OmittedOffsets += count + g.uncommitted
		return
	}
	if count := max(g.uncommitted, len(uncommitted)); count > uncommittedRoom {
		census.OmittedOffsets += count
		uncommitted = nil
	}
	census.Offsets = append(census.Offsets, offsets...)
	census.Uncommitted = append(census.Uncommitted, uncommitted...)
	if g.rank < rankIdle && len(offsets)+len(uncommitted) > 0 {
		census.ActiveGroups = append(census.ActiveGroups, g.id)
	}
}

func (c *Census) addLocality(g *rankedGroup) {
	racks := g.led.consumers.config.Racks()
	if racks == nil || g.members == 0 {
		return
	}
	g.visit(func(e *entry) {
		if members, is := e.membership.(*consumerGroup); is {
			local, remote := members.machine.Locality(racks)
			c.LocalPartitions += local
			c.RemotePartitions += remote
		}
	})
}

// groupOffsets returns a group's offsets of the existing topics. The caller holds the lock.
func (c *Coordinator) groupOffsets(led *leadership, id string) (offsets []GroupOffset) {
	committed := led.groups[id].offsets
	for _, at := range committed.Partitions() {
		topic, known := c.topicID(at.Topic)
		if value, found := committed.Get(at, topic); known && found {
			offsets = append(offsets, GroupOffset{Group: id, Partition: at, Offset: value.Offset})
		}
	}
	for _, o := range c.shareOffsets(led, id) {
		at := offset.Partition{Topic: o.Topic, Partition: o.Partition.Partition}
		offsets = append(offsets, GroupOffset{Group: id, Partition: at, Offset: o.State.End - o.State.Count()})
	}
	return offsets
}
