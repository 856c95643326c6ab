package admin

import (
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
)

// addACLs plans the ACLs that only the source has. It withholds each ALLOW that an uncopied DENY
// may limit, so that the copy grants nothing that the source denies. here is sorted.
func (p *ACLCopy) addACLs(theirs, here []auth.Rule) {
	name := func(rule auth.Rule) string { return rule.Principal + " " + users.Text(rule) }
	var valid, denials []auth.Rule
	for _, rule := range theirs {
		err := access.CheckCopyable(rule)
		if err == nil {
			valid = append(valid, rule)
			continue
		}
		if p.Skipped = append(p.Skipped, Skipped{name(rule), err.Error()}); rule.Permission != auth.Allow {
			denials = append(denials, rule)
		}
	}
	denialOf := func(rule auth.Rule) int {
		return slices.IndexFunc(denials, func(deny auth.Rule) bool { return rule.Permission == auth.Allow && access.Overlaps(deny, rule) })
	}
	for _, rule := range valid {
		if _, exists := slices.BinarySearchFunc(here, rule, compareRules); exists {
			continue
		}
		if i := denialOf(rule); i >= 0 {
			p.Skipped = append(p.Skipped, Skipped{name(rule), fmt.Sprintf("withheld, because it overlaps the uncopied %q", name(denials[i]))})
		} else {
			p.ACLs = append(p.ACLs, rule)
		}
	}
	for _, rule := range here {
		if i := denialOf(rule); i >= 0 {
			p.Warnings = append(p.Warnings, fmt.Sprintf("%q exists here, and overlaps the uncopied %q", name(rule), name(denials[i])))
		}
	}
}
