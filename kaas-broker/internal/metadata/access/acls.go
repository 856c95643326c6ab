package access

import (
	"slices"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/memo"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/adminauth"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// ACLs authorize requests by the newest policy. Before the first policy only super users are
// authorized. All methods but Apply are safe for concurrent use.
type ACLs struct {
	enabled bool
	indexed []auth.Rule // the rules in index
	index   atomic.Pointer[auth.Rules]
}

// SuperUsers are the configured super users and the cluster owner.
func SuperUsers(c config.Authorization) []string {
	return append([]string{adminauth.Principal}, c.SuperUsers...)
}

// NewACLs starts without any ACL.
func NewACLs(c config.Authorization) *ACLs {
	a := &ACLs{enabled: c.Enabled}
	a.index.Store(auth.NewRules(nil, auth.RulesOptions{SuperUsers: SuperUsers(c), AllowUnruled: c.AllowUnruled}))
	return a
}

// Apply puts the ACLs of a policy in force, also for requests in flight. Calls must not overlap.
func (a *ACLs) Apply(p *policy.Policy) {
	if memo.IdentityOf(a.indexed) == memo.IdentityOf(p.Rules) || slices.Equal(a.indexed, p.Rules) {
		return
	}
	a.index.Store(a.index.Load().Replace(a.indexed, p.Rules))
	a.indexed = p.Rules
}

// Authorizer returns a, or nil if authorization is disabled.
func (a *ACLs) Authorizer() auth.Authorizer {
	if !a.enabled {
		return nil
	}
	return a
}

// Authorize implements auth.Authorizer.
func (a *ACLs) Authorize(s *auth.Subject, op auth.Operation, on auth.Resource) bool {
	return a.index.Load().Authorize(s, op, on)
}

// AuthorizeAny implements auth.Authorizer.
func (a *ACLs) AuthorizeAny(s *auth.Subject, op auth.Operation, t auth.ResourceType) bool {
	return a.index.Load().AuthorizeAny(s, op, t)
}

// TopicKey is equal only for subjects that have the same access to all topics.
func (a *ACLs) TopicKey(s *auth.Subject) string { return a.index.Load().SubjectKey(s, auth.Topic) }

// Version returns a comparable value that changes when other ACLs come into force.
func (a *ACLs) Version() any { return a.index.Load() }
