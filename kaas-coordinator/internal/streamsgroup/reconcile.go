package streamsgroup

import "slices"

// reconcile moves a member one step towards its target and returns it. before is the member as it
// was admitted. owned is what it says that it runs; nil if it does not say.
func (m *Machine) reconcile(env Env, before *member, owned grants) *member {
	current := m.members.Rows[before.id]
	// Another member of a new process may have some of its tasks.
	upToDate := current.isReconciled(m.header.AssignmentEpoch) && current.ProcessID == before.ProcessID
	if upToDate || current.mayOwnRevoked(owned) {
		return current
	}
	next := m.revoke(current)
	if next.mayOwnRevoked(owned) {
		next.revokeBy = m.Watch(env.Now.Add(current.rebalanceTimeout()))
	} else {
		next = m.grantTarget(current, next.Assigned)
	}
	if next.equal(current.progress) {
		return current
	}
	moved := *current
	moved.progress = next
	m.members.Put(moved.id, &moved)
	return &moved
}

// mayOwnRevoked reports whether a member has yet to confirm a revocation. It may report a revoked
// active task as a standby, if it has missed the promotion.
func (p *progress) mayOwnRevoked(owned grants) bool {
	return slices.ContainsFunc(p.Revoking, func(revoked grant) bool {
		running, found := owned.find(revoked.task)
		return owned == nil || (found && p.Assigned.exceededBy(running))
	})
}

// revoke returns a member's progress without what its target lacks. A task that only changes its
// role stays as a standby, or the member would close an in-memory store.
func (m *Machine) revoke(member *member) *progress {
	next := &progress{Epoch: member.Epoch, PreviousEpoch: member.Epoch}
	if len(member.Revoking) > 0 { // Kafka gives a second revocation in a row its own epoch
		next.Epoch = min(member.Epoch+1, m.header.AssignmentEpoch)
	}
	for _, granted := range member.Assigned {
		switch wanted, found := member.target.find(granted.task); {
		case !found || !m.isFree(member, granted):
			next.Revoking = append(next.Revoking, granted)
		case granted.isActive() && !wanted.isActive():
			next.Revoking, next.Assigned = append(next.Revoking, granted), append(next.Assigned, wanted)
		default:
			next.Assigned = append(next.Assigned, granted)
		}
	}
	return next
}

// grantTarget brings a member that has only the kept tasks to the assignment epoch, with the part
// of its target that is free.
func (m *Machine) grantTarget(member *member, kept grants) *progress {
	next := &progress{Epoch: m.header.AssignmentEpoch, PreviousEpoch: member.Epoch, Assigned: make(grants, 0, len(member.target))}
	for _, wanted := range member.target {
		if wanted.isActive() {
			wanted.epoch = next.Epoch
		}
		granted, has := kept.find(wanted.task)
		switch {
		case has && granted.isActive() == wanted.isActive():
		case m.isFree(member, wanted):
			granted, has = wanted, true
		default:
			next.Waiting = true
		}
		if has {
			next.Assigned = append(next.Assigned, granted)
		}
	}
	return next
}
