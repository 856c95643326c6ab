package taskassignor

// maxBalancingRounds bounds the work. The last round is normally the first that moves nothing.
const maxBalancingRounds = 16

// assignStandbys gives each stateful task count standbys. count is below the number of processes.
//
// There is no quota, because processes of unequal sizes cannot always meet one. Standbys stay where
// their state is, and move only where that evens out the load.
func (g *group) assignStandbys(count int) {
	needsStandby := func(t *task) bool { return t.stateful && len(t.assignees) <= count }
	for _, t := range g.tasks {
		for _, state := range t.copies {
			if needsStandby(t) && !t.assignedTo(state.member.process) {
				g.assign(t, state.member)
			}
		}
	}
	total := 0
	for _, t := range g.tasks {
		for needsStandby(t) {
			g.assign(t, g.leastLoadedOutside(t.assignedTo))
		}
		total += len(t.assignees)
	}
	// Members above an even share give first, so that no other gives one standby and takes another.
	share := total / len(g.members)
	g.moveStandbys(share + 1)
	g.moveStandbys(share)
	for range maxBalancingRounds {
		if !g.moveStandbys(0) {
			break
		}
	}
}

// moveStandbys relieves the members with more than limit tasks, and reports whether it moved any.
func (g *group) moveStandbys(limit int) (moved bool) {
	for _, t := range g.interleaved {
		standbys := t.assignees[1:]
		for i, from := range standbys {
			if from.load <= limit {
				continue
			}
			to := g.leastLoadedOutside(func(p *process) bool { return p != from.process && t.assignedTo(p) })
			if to.load+1 < from.load {
				g.addLoad(from, -1)
				g.addLoad(to, 1)
				standbys[i], moved = to, true
			}
		}
	}
	return moved
}
