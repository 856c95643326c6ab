package k8s

import (
	"context"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/lease"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// idleCheckInterval is how long a controller may wait for the Lease before that is a problem.
const idleCheckInterval = 20 * time.Second

// setProblems is Broker.SetProblems. A term can begin before Run has the broker, so callers
// repeat the call.
func (p *Pod) setProblems(source string, problems []declare.Problem) {
	if b := p.broker.Load(); b != nil {
		(*b).SetProblems(source, problems)
	}
}

func (p *Pod) setPending(source string, pending bool, message string) {
	var problems []declare.Problem
	if pending {
		problems = []declare.Problem{{Kind: declare.RevocationPending, Message: message}}
	}
	p.setProblems(source, problems)
}

// reportIdle reports a controller that does not follow the users, until ctx ends.
func (p *Pod) reportIdle(ctx context.Context, term declare.Term, working func() bool) {
	defer p.setProblems("lease", nil)
	for resources.Sleep(ctx, idleCheckInterval) {
		p.setPending("lease", !working() && len(term.DeclaredUsers()) > 0, "revocations are not applied, because the active controller "+
			"cannot read the Lease "+lease.Name+", or another cluster holds it: see the controller's log")
	}
}

// reportOperator reports that the operator is down, if a user has a password from it.
func (p *Pod) reportOperator(term declare.Term, down bool) {
	hasPassword := func(name string) bool { return term.PasswordRevision(name) != "" }
	p.setPending("operator", down && slices.ContainsFunc(term.DeclaredUsers(), hasPassword),
		"revocations of passwords wait for the operator, which is down: a password stays valid when its Secret is changed or deleted")
}
