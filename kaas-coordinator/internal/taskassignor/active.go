package taskassignor

import "slices"

// assignActive gives each member an even share of the tasks, preferring those whose state it has.
func (g *group) assignActive(members []Member) {
	// The remainder goes to the first members that can use one task more.
	quota, remainder := len(g.tasks)/len(members), len(g.tasks)%len(members)
	offer := func(t *task, m *member) {
		if len(t.assignees) > 0 || m.load > quota || m.load == quota && remainder == 0 {
			return
		}
		if m.load == quota {
			remainder--
		}
		g.assign(t, m)
	}
	offerTo := func(t *task, wanted origin) {
		for _, state := range t.copies {
			if state.origin == wanted {
				offer(t, state.member)
			}
		}
	}
	// A member above its quota first gives up tasks whose state a member below its quota has. A
	// restarted process then gets its own tasks back. A standby without offsets may have no state
	// yet.
	belowQuota := func(state stateCopy) bool {
		return state.origin == reportedOffset && len(members[state.member.index].Current.Active) < quota
	}
	for _, t := range g.interleaved {
		if !slices.ContainsFunc(t.copies, belowQuota) {
			offerTo(t, wasActive)
		}
	}
	for _, wanted := range []origin{wasActive, wasStandby} {
		for _, t := range g.interleaved {
			offerTo(t, wanted)
		}
	}
	for _, t := range g.interleaved {
		for _, state := range t.copies {
			offer(t, state.member)
			offer(t, state.member.process.leastLoaded()) // threads share a state directory
		}
	}
	for _, t := range g.tasks {
		offer(t, g.processes.items[0].leastLoaded())
	}
}
