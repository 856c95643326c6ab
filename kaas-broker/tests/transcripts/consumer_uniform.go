package transcripts

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
)

// uniformEvents is the number of membership and subscription changes in a uniform sequence.
const uniformEvents = 12

// uniformGroup is a group that uses the uniform assignor, which may choose any balanced and sticky
// assignment. The group reconciles after each event, and only what all such assignments have in
// common is recorded.
type uniformGroup struct {
	talk    *Talk
	random  *rand.Rand
	members []*consumer
}

func uniformSequence(t *Talk, seed uint64) {
	g := &uniformGroup{talk: t, random: rand.New(rand.NewPCG(seed, 1))}
	name := fmt.Sprint("uniform-", seed)
	var lines steps
	for range uniformEvents {
		before, wasEven := g.owners(), g.homogeneous()
		event := g.change(name, string(rune('a'+g.random.IntN(4))))
		g.reconcile()
		group, owners := t.consumerGroup(name), g.owners()
		fields := []Field{{"state", fmt.Sprint(group.State, " ", group.Epoch)}, {"owned", strconv.Itoa(len(owners))}}
		if g.homogeneous() {
			fields = append(fields, Field{"shares", fmt.Sprint(g.shares())})
		}
		if g.homogeneous() && wasEven {
			fields = append(fields, Field{"moved", strconv.Itoa(movedPartitions(before, owners))})
		}
		lines.add(event, fields...)
	}
	t.recordSteps(fmt.Sprint("uniform seed ", seed), lines)
}

// change lets an instance join, restart, change its subscription or leave.
func (g *uniformGroup) change(group, instance string) string {
	at := slices.IndexFunc(g.members, func(c *consumer) bool { return *c.instance == instance })
	if at < 0 {
		member := g.talk.consumer(group, instance, randomX, randomY).static(instance)
		member.assignor = new("uniform")
		g.members = append(g.members, member)
		member.send(member.joining())
		return instance + " joins"
	}
	member := g.members[at]
	switch roll := g.random.IntN(4); {
	case len(member.topics) == 1:
		member.send(member.subscribing(randomX, randomY))
		return instance + " adds y"
	case roll == 0:
		member.send(member.subscribing(randomX))
		return instance + " drops y"
	case roll == 1:
		member.send(member.at(staticLeaveEpoch))
		member.id += "+"
		member.send(member.joining())
		return instance + " restarts"
	default:
		member.send(member.at(leaveEpoch))
		g.members = slices.Delete(g.members, at, at+1)
		return instance + " leaves"
	}
}

// reconcile sends heartbeats in random order. A member counts as the owner of a partition until it
// has confirmed the revocation, and no other member may receive the partition before.
func (g *uniformGroup) reconcile() {
	held := g.owners()
	for range reconciliationRounds + 1 {
		for _, at := range g.random.Perm(len(g.members)) {
			member := g.members[at]
			for partition, owner := range held {
				if owner == *member.instance && !slices.Contains(member.ownedPartitions(), partition) {
					delete(held, partition)
				}
			}
			member.send(member.acknowledging())
			for _, partition := range member.ownedPartitions() {
				if owner, taken := held[partition]; taken && owner != *member.instance {
					g.talk.test.Errorf("%s: %s received partition %d while %s owns it", member.group, member.id, partition.partition, owner)
				}
				held[partition] = *member.instance
			}
		}
	}
}

func (g *uniformGroup) owners() map[topicPartition]string {
	owners := map[topicPartition]string{}
	for _, member := range g.members {
		for _, partition := range member.ownedPartitions() {
			owners[partition] = *member.instance
		}
	}
	return owners
}

// homogeneous reports whether all members subscribe to both topics.
func (g *uniformGroup) homogeneous() bool {
	return !slices.ContainsFunc(g.members, func(c *consumer) bool { return len(c.topics) == 1 })
}

func (g *uniformGroup) shares() []int {
	var shares []int
	for _, member := range g.members {
		shares = append(shares, len(member.ownedPartitions()))
	}
	return shares
}

func movedPartitions(before, after map[topicPartition]string) int {
	moved := 0
	for partition, owner := range after {
		if before[partition] != owner {
			moved++
		}
	}
	return moved
}
