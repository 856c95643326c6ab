package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/memo"
)

// policyIndex narrows down the ACLs and quotas that a filter can match. The filter still decides.
type policyIndex struct {
	rulesByName, rulesByPrincipal memo.Index[auth.Rule]
	quotasByUser, quotasByClient  memo.Index[auth.Quota]
}

// rules keeps the order of all.
func (x *policyIndex) rules(all []auth.Rule, f *auth.Filter) []auth.Rule {
	switch {
	case f.Name != nil && f.Pattern != auth.Match:
		return x.rulesByName.Find(all, func(r *auth.Rule) string { return r.Name }, *f.Name)
	case f.Principal != nil:
		return x.rulesByPrincipal.Find(all, func(r *auth.Rule) string { return r.Principal }, *f.Principal)
	}
	return all
}

// quotas keeps the order of all.
func (x *policyIndex) quotas(all []auth.Quota, f quotaFilter) []auth.Quota {
	if name, named := f.nameOf(entityUser); named {
		return x.quotasByUser.Find(all, func(q *auth.Quota) string { return q.Entity.User }, name)
	}
	if name, named := f.nameOf(entityClientID); named {
		return x.quotasByClient.Find(all, func(q *auth.Quota) string { return q.Entity.ClientID }, name)
	}
	return all
}

// nameOf returns the only name of this type that a matching entity can have, if there is one.
func (f quotaFilter) nameOf(entityType string) (name string, named bool) {
	switch c := f.components[entityType]; {
	case c == nil || c.MatchType == kmsg.QuotasMatchTypeAny:
		return "", false
	case c.MatchType == kmsg.QuotasMatchTypeDefault:
		return auth.Default, true
	default:
		return *c.Match, true
	}
}
