package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

type topicPartition struct {
	topic [16]byte
	index int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%x-%d", p.topic[:3], p.index) }

// partitionSet is never changed once it is shared.
type partitionSet map[topicPartition]bool

func (s partitionSet) String() string {
	var names []string
	for p := range s {
		names = append(names, p.String())
	}
	slices.Sort(names)
	return "[" + strings.Join(names, " ") + "]"
}

func (s partitionSet) with(other partitionSet) partitionSet {
	union := partitionSet{}
	maps.Copy(union, s)
	maps.Copy(union, other)
	return union
}

func (s partitionSet) without(other partitionSet) partitionSet {
	rest := s.with(nil)
	maps.DeleteFunc(rest, func(p topicPartition, _ bool) bool { return other[p] })
	return rest
}

// byTopic has sorted indexes.
func (s partitionSet) byTopic() map[[16]byte][]int32 {
	topics := map[[16]byte][]int32{}
	for p := range s {
		topics[p.topic] = append(topics[p.topic], p.index)
	}
	for _, indexes := range topics {
		slices.Sort(indexes)
	}
	return topics
}

// membership is what a member knows of its place in the group.
type membership struct {
	subscription subscription
	epoch        int32 // or generation; 0 while it is not a member
	owned        partitionSet
	// lease is the earliest time at which the coordinator may remove the member for a timeout. The
	// member does not act on it, since real clients do not: it only tells the judge what to expect.
	lease time.Time
	// confirmed is when the last request was sent that the coordinator accepted.
	confirmed time.Time
	vanished  bool
}

func (m membership) hasLease() bool { return time.Now().Before(m.lease) }

// owners judges who owns the partitions of one group. A member owns a partition from the response
// that assigns it until it gives it up, is fenced, or its lease ends.
type owners struct {
	t     Verdict
	group string

	mu      sync.Mutex
	members map[string]membership // by name
	// fixed is the size of a group whose members and topics never change; 0 for other groups.
	fixed   int
	settled map[string]membership // the members of a fixed group once it has settled
	lapsed  bool                  // a lease has ended, which excuses a rebalance of a fixed group
	stayed  bool                  // see release
}

// update takes what a member knows now.
func (o *owners) update(name string, m membership) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for other, theirs := range o.members {
		o.lapsed = o.lapsed || (theirs.epoch > 0 && !theirs.hasLease())
		if other == name || !m.hasLease() || !theirs.hasLease() {
			continue
		}
		for p := range m.owned {
			if theirs.owned[p] {
				o.t.Errorf("%s: partition %v has two owners: %s at epoch %d, and %s at epoch %d", o.group, p, name, m.epoch, other, theirs.epoch)
			}
		}
	}
	o.members[name] = m
	if o.fixed > 0 {
		o.checkFixedLocked(name, m)
	}
}

func (o *owners) checkFixedLocked(name string, m membership) {
	if was, settled := o.settled[name]; settled {
		if !o.lapsed && (m.epoch != was.epoch || !maps.Equal(m.owned, was.owned)) {
			o.t.Errorf("%s has rebalanced without a reason: %s had %v at epoch %d, and has %v at epoch %d",
				o.group, name, was.owned, was.epoch, m.owned, m.epoch)
			o.settled[name] = m
		}
		return
	}
	// If each member has partitions at one epoch, that epoch has seen every subscription.
	total := 0
	for _, member := range o.members {
		if total += len(member.owned); member.epoch != m.epoch || len(member.owned) == 0 {
			return
		}
	}
	if len(o.members) == o.fixed && total == partitions {
		o.settled = maps.Clone(o.members)
	}
}

// release lets a fixed group rebalance, and notes whether it was held to its epoch until now.
func (o *owners) release() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.stayed, o.lapsed = o.settled != nil && !o.lapsed, true
}

// remove forgets a member that has given up everything.
func (o *owners) remove(name string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.members, name)
}

// ownedByOther reports whether a member other than the named one owns the partition.
func (o *owners) ownedByOther(name string, p topicPartition) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for other, theirs := range o.members {
		if other != name && theirs.hasLease() && theirs.owned[p] {
			return true
		}
	}
	return false
}

// unsettled says what keeps the group from having so many members, each confirmed after since, and
// exactly one owner for each subscribed partition. topics names every partition that exists.
func (o *owners) unsettled(size int, since time.Time, topics map[topicPartition]string) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	subscribed, owned := partitionSet{}, partitionSet{}
	for name, m := range o.members {
		if m.vanished {
			continue
		}
		if size--; m.epoch == 0 || m.confirmed.Before(since) {
			return name + " is not a member"
		}
		for p := range m.owned {
			if topic, exists := topics[p]; !exists || !m.subscription.has(topic) || owned[p] {
				return fmt.Sprintf("%s must not have partition %v of topic %q", name, p, topic)
			}
			owned[p] = true
		}
		for p, topic := range topics {
			if m.subscription.has(topic) {
				subscribed[p] = true
			}
		}
	}
	if size != 0 {
		return fmt.Sprintf("%d members are missing", size)
	}
	if orphans := subscribed.without(owned); len(orphans) > 0 {
		return fmt.Sprintf("partitions %v have no owner", orphans)
	}
	return ""
}
