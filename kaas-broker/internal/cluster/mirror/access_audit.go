package mirror

import (
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// accessChange is what a merge changes in a policy.
type accessChange struct {
	created, deleted []auth.Rule
	set, unset       []limit
}

func changeOf(p *policy.Policy, m *accessMerge) accessChange {
	limits := limitsOf(p.Quotas)
	return accessChange{
		created: lacking(p.Rules, m.rules), deleted: lacking(m.rules, p.Rules),
		set: lacking(limits, m.limits), unset: lacking(m.limits, limits),
	}
}

// log writes the lines that the same changes by a client would have.
func (c accessChange) log(log *audit.Log, by string) {
	for _, r := range c.deleted {
		log.DeclaredACL(by, "DeleteAcls", r)
	}
	for _, r := range c.created {
		log.DeclaredACL(by, "CreateAcls", r)
	}
	for _, l := range c.unset {
		log.Declared(by, "AlterClientQuotas", quotaResource(l.entity), "delete "+l.key, nil)
	}
	for _, l := range c.set {
		log.Declared(by, "AlterClientQuotas", quotaResource(l.entity), l.setting(), nil)
	}
}

func quotaResource(e auth.Entity) string { return "QUOTA:" + strings.Join(setOf(entityParts(e)), ",") }
