package admin

import (
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// The authorizer is the oracle: an ALLOW is withheld exactly if the DENY would limit it, had the
// DENY's host name matched the client.
func TestACLCopyWithholdsWhatAnUncopiedDenyLimits(t *testing.T) {
	operations := []auth.Operation{auth.All, auth.Read, auth.Describe, auth.AlterConfigs, auth.DescribeConfigs}
	var rules []auth.Rule
	for _, principal := range []string{"User:a", "User:b", "Group:ops", auth.WildcardPrincipal} {
		for _, name := range []string{"*", "pay", "payroll", "pay+", "payr+", "x+"} {
			for _, operation := range operations {
				rule := auth.Rule{Resource: auth.Topic, Name: name, Pattern: auth.Literal, Principal: principal, Host: "*", Operation: operation, Permission: auth.Allow}
				if prefix, is := strings.CutSuffix(name, "+"); is {
					rule.Name, rule.Pattern = prefix, auth.Prefixed
				}
				rules = append(rules, rule)
			}
		}
	}
	granted := func(rules ...auth.Rule) (n int) {
		authorizer := auth.NewRules(rules, auth.RulesOptions{})
		for _, user := range []string{"User:a", "User:b"} {
			for _, topic := range []string{"pay", "payroll", "x"} {
				for _, operation := range operations[1:] {
					if authorizer.Authorize(&auth.Subject{Principal: user, Groups: []string{"Group:ops"}}, operation, auth.Resource{Type: auth.Topic, Name: topic}) {
						n++
					}
				}
			}
		}
		return n
	}
	for _, deny := range rules {
		deny.Permission = auth.Deny
		named := deny
		named.Host = "app.example"
		var plan ACLCopy
		if plan.addACLs(append([]auth.Rule{named}, rules...), nil); len(plan.ACLs)+len(plan.Skipped) != len(rules)+1 {
			t.Fatalf("%+v: an ACL is neither copied nor listed", named)
		}
		for _, allow := range rules {
			if limited := granted(allow, deny) < granted(allow); slices.Contains(plan.ACLs, allow) == limited {
				t.Fatalf("%+v limits %+v: %t, and the copy disagrees", deny, allow, limited)
			}
		}
	}
}

func TestACLCopyOfOtherVendorsACLs(t *testing.T) {
	allow := auth.Rule{Resource: auth.Topic, Name: "t", Pattern: auth.Literal, Principal: "User:a", Host: "10.0.0.1", Operation: auth.All, Permission: auth.Allow}
	for name, c := range map[string]struct {
		change func(deny *auth.Rule)
		copied int
	}{
		"a role":                    {func(r *auth.Rule) { r.Principal = "Role:interns" }, 0},
		"a role in another network": {func(r *auth.Rule) { r.Principal, r.Host = "Role:interns", "10.1.0.0/16" }, 1},
		"an unknown operation":      {func(r *auth.Rule) { r.Operation = 99 }, 0},
		"an unknown pattern type":   {func(r *auth.Rule) { r.Pattern, r.Name = 99, "other" }, 0},
		"an unknown resource type":  {func(r *auth.Rule) { r.Resource = 99 }, 1},
	} {
		deny := allow
		deny.Permission = auth.Deny
		c.change(&deny)
		var plan ACLCopy
		if plan.addACLs([]auth.Rule{allow, deny}, nil); len(plan.ACLs) != c.copied || len(plan.Skipped) != 2-c.copied {
			t.Errorf("%s: %+v", name, plan)
		}
	}
}
