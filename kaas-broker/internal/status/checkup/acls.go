package checkup

import "github.com/kaas-rs/kaas/kaas-auth"

// maxOpenACLs is more than a finding shows.
const maxOpenACLs = 100

// openACLs returns the ACLs that let all users, or clients without credentials, read or change the
// cluster or all resources of a type. The result is not nil.
func openACLs(rules []auth.Rule) []auth.Rule {
	open := []auth.Rule{}
	for _, r := range rules {
		everyone := r.Principal == auth.WildcardPrincipal || r.Principal == auth.Anonymous
		everything := r.Resource == auth.Cluster || r.Pattern == auth.Literal && r.Name == auth.Wildcard
		harmless := r.Operation == auth.Describe || r.Operation == auth.DescribeConfigs || r.Operation == auth.IdempotentWrite
		if r.Permission == auth.Allow && everyone && everything && !harmless && len(open) < maxOpenACLs {
			open = append(open, r)
		}
	}
	return open
}
