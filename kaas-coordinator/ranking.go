package coordinator

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// standaloneActivity is how long a standalone consumer counts as active after it has committed
// again.
const standaloneActivity = 10 * time.Minute

// rank says how much a group's lag matters. Reports that have a limit begin with the lowest.
type rank int8

const (
	rankMembers    rank = iota
	rankStandalone      // a consumer that is no member keeps committing
	rankIdle            // may be an application that has crashed
	rankConsole         // an idle group with an id that Kafka's console consumer has generated
)

// rankedGroup is what can be read of a group without visiting its offsets.
type rankedGroup struct {
	led             *leadership
	id              string
	rank            rank
	state           group.State
	groupType       group.Type
	members         int
	offsets         int // of existing topic names
	uncommitted     int // partitions that it reads without an offset
	sharePartitions int
	lastCommit      int64 // 0 for an active group, so that the order of those is stable
}

// rankGroups lists the active groups of all served slots by id, and then the others, the most
// recently used first.
func (c *Coordinator) rankGroups() (groups []rankedGroup) {
	now := time.Now()
	exists := func(topic string) bool {
		_, known := c.topicID(topic)
		return known
	}
	for _, led := range c.all() {
		for id, e := range led.lockedGroups() {
			g := rankedGroup{led: led, id: id, state: e.state(), groupType: e.groupType(), members: e.size(), offsets: e.offsets.Count(exists)}
			g.uncommitted = led.countUncommitted(e, g.offsets)
			if shares, is := e.membership.(*shareGroup); is {
				g.offsets, g.sharePartitions = len(shares.states), len(shares.states)
			}
			switch {
			case g.members > 0:
				g.rank = rankMembers
			case e.recommitted.Add(standaloneActivity).After(now):
				g.rank = rankStandalone
			case strings.HasPrefix(id, "console-consumer-"):
				g.rank, g.lastCommit = rankConsole, e.offsets.LastCommit()
			default:
				g.rank, g.lastCommit = rankIdle, e.offsets.LastCommit()
			}
			groups = append(groups, g)
		}
	}
	slices.SortFunc(groups, func(a, b rankedGroup) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.lastCommit, a.lastCommit), strings.Compare(a.id, b.id))
	})
	return groups
}

// visit calls read under the slot's lock, unless the group or the leadership has ended.
func (g *rankedGroup) visit(read func(*entry)) {
	if g.led.enter() != nil {
		return
	}
	defer g.led.Unlock()
	if e := g.led.groups[g.id]; e != nil {
		read(e)
	}
}

// OmittedActiveGroups returns how many active groups Census leaves out with this limit, in whole or
// in part. A group is active if it has members, or if a standalone consumer has replaced an offset
// within ten minutes.
func (c *Coordinator) OmittedActiveGroups(maxOffsets int) (omitted int) {
	maxUncommitted := maxOffsets
	for _, g := range c.rankGroups() {
		if g.offsets <= maxOffsets {
			maxOffsets -= g.offsets
			if g.uncommitted <= maxUncommitted {
				maxUncommitted -= g.uncommitted
				continue
			}
		}
		if g.rank < rankIdle {
			omitted++
		}
	}
	return omitted
}
