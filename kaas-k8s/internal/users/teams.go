package users

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/readers"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// lockoutTimeout is how long a team's users stay while kaas may not read its namespace.
const lockoutTimeout = 5 * time.Minute

// grantingTerm is what spec.readers needs of a Term. Without it no topic is shared.
type grantingTerm interface {
	Assignment() *assignment.Assignment
	Watch(ch chan<- struct{}) (stop func())
}

// forTeam returns the options for a team's namespace. Teams.ConfineUser is stricter than Restricted.
func (o Options) forTeam(team *teams.Team) Options {
	o.Namespace, o.Restricted, o.Logger = team.Namespace, false, o.Logger.With().Str("team", team.Namespace).Logger()
	return o
}

// grant tells each namespace which topics of others it may read.
func (o Options) grant(a *assignment.Assignment, all []*reconciler) {
	shared := map[string]map[string]bool{} // topics by reader
	for _, topic := range a.Topics() {
		owner := o.Namespace
		if team := o.Teams.Owner(topic.Name); team != nil {
			owner = team.Namespace
		}
		for _, reader := range readers.Of(topic, owner) {
			if shared[reader] == nil {
				shared[reader] = map[string]bool{}
			}
			shared[reader][topic.Name] = true
		}
	}
	for _, r := range all {
		if topics := shared[r.options.Namespace]; !maps.Equal(topics, *r.term.shared.Load()) {
			r.term.shared.Store(&topics)
			select {
			case r.term.regranted <- struct{}{}:
			default:
			}
		}
	}
}

// watchGrants calls grant after each change of the assignment, until ctx ends.
func (o Options) watchGrants(ctx context.Context, term grantingTerm, all []*reconciler) {
	changed := make(chan struct{}, 1)
	defer term.Watch(changed)()
	for {
		o.grant(term.Assignment(), all)
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// followGrants confines the stored users at the start, when the teams may have changed, and after
// each change of the namespace's grants.
func (r *reconciler) followGrants(ctx context.Context) {
	for {
		for r.term.confineStored(ctx) != nil { // the audit reports what stays
			if !resources.Sleep(ctx, time.Second) {
				return
			}
		}
		r.view.touchAll() // resources get new grants, and their status says what they have lost
		select {
		case <-r.term.regranted:
		case <-ctx.Done():
			return
		}
	}
}

// checkLockout revokes the users of a team whose namespace was deleted, or has removed kaas's Role.
// It returns the problem for as long as that lasts. If the brokers' own namespace cannot be listed
// either, the fault is not the team's.
func (r *reconciler) checkLockout(ctx context.Context) []declare.Problem {
	since, forbidden := r.source.ForbiddenSince()
	if r.team == nil || !forbidden {
		return nil
	}
	if time.Since(since) >= lockoutTimeout && len(r.term.DeclaredUsers()) > 0 && r.home.CanList(ctx) {
		r.view.revokeAll()
	}
	return []declare.Problem{{
		Kind: declare.OtherProblem, Warning: true,
		Message: "the namespace " + r.options.Namespace + " of a team is missing, or lacks the Role kaas-broker, so its resources have no " +
			"effect and its users are revoked after five minutes: create the namespace and run helm upgrade, or remove the team",
	}}
}

// reports merges the problems of all namespaces for Options.Report.
type reports struct {
	report func([]declare.Problem)

	mu          sync.Mutex
	byNamespace map[string][]declare.Problem
}

// of returns the Options.Report of a namespace. Only the brokers' namespace repeats a report.
func (m *reports) of(namespace string, repeats bool) func([]declare.Problem) {
	return func(problems []declare.Problem) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.report == nil || !repeats && slices.Equal(m.byNamespace[namespace], problems) {
			return
		}
		m.byNamespace[namespace] = problems
		var all []declare.Problem
		for _, name := range slices.Sorted(maps.Keys(m.byNamespace)) {
			all = append(all, m.byNamespace[name]...)
		}
		m.report(all)
	}
}
