package active

import (
	"context"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Applied waits until all live brokers have applied that version of the assignment, or a newer one.
// It does not wait for brokers that are fenced or have no session. Errors: ErrEnded if the term
// ends first, or that of ctx.
func (o *Controller) Applied(ctx context.Context, version assignment.Version) error {
	for {
		o.mu.Lock()
		missing := o.isUnapplied(version)
		progress := o.progress
		o.mu.Unlock()
		if !missing {
			return nil
		}
		select {
		case <-progress:
		case <-o.ended:
			return ErrEnded
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// AllApplied returns nil if every registered broker has applied that version of the assignment, or
// has no process, as its refusal of connections shows. Unlike Applied and Propagated, it never takes a
// silent broker for a stopped one. It waits five seconds at most, and only for live brokers.
func (o *Controller) AllApplied(ctx context.Context, version assignment.Version) error {
	waiting, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	_ = o.Applied(waiting, version) // the brokers that are still late are named below
	var late []int32
	for _, b := range o.behind(version) {
		if b.leads() || !o.hasStopped(ctx, b.Peer) {
			late = append(late, b.ID)
		}
	}
	if len(late) > 0 {
		slices.Sort(late)
		return fmt.Errorf("brokers %v have not confirmed the change", late)
	}
	return nil
}

// behind returns copies of the brokers that have not reported that they have applied version.
func (o *Controller) behind(version assignment.Version) (late []broker) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, b := range o.brokers {
		if b.said.Applied.Compare(version) < 0 {
			late = append(late, *b)
		}
	}
	return late
}

// isUnapplied reports whether a broker that is not fenced (broker.leads) and has a session has last
// reported an older version. The caller holds o.mu.
func (o *Controller) isUnapplied(version assignment.Version) bool {
	for _, b := range o.brokers {
		if b.leads() && b.inSession() && b.said.Applied.Compare(version) < 0 {
			return true
		}
	}
	return false
}

// advance wakes the callers that wait in Applied and Propagated, so that they look at the brokers
// again. It is called, with o.mu held, when a broker applies another version, changes its state, or
// leaves its session.
func (o *Controller) advance() {
	close(o.progress)
	o.progress = make(chan struct{})
}
