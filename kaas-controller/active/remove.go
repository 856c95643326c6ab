package active

import (
	"errors"
	"slices"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// ErrNeeded means that a broker is alive, or that a partition is still assigned to it.
var ErrNeeded = errors.New("the broker is still needed")

// Remove forgets a fenced broker that is not expected back, so that it is no longer listed. One
// that does come back joins like a new one. Removing an unknown broker succeeds. The only error is
// ErrNeeded.
func (o *Controller) Remove(node int32) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	b := o.brokers[node]
	if b == nil {
		return nil
	}
	// b.leads means that the broker is not fenced, whether or not it leads a partition.
	if node == o.options.Node || b.leads() || b.inSession() || isNamed(o.options.Assignments.Current(), node) {
		return ErrNeeded
	}
	delete(o.brokers, node)
	o.changed = true
	o.wakeLoop()
	return nil
}

// isNamed reports whether a broker is the actual or the assigned leader of any partition.
func isNamed(a *assignment.Assignment, node int32) bool {
	names := func(row assignment.Partition) bool { return row.Leader == node || row.Assigned == node }
	return slices.ContainsFunc(a.Slots, names) || slices.ContainsFunc(a.Topics(), func(t *assignment.Topic) bool {
		return slices.ContainsFunc(plannedRows(t), names)
	})
}
