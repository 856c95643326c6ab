package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

// ListACLs lists the ACLs of a principal, or all if it is empty, in order. With resources, which must
// be of different types, it lists only the ACLs that apply to one of them.
func (c *Client) ListACLs(ctx context.Context, principal string, resources ...auth.Resource) ([]auth.Rule, error) {
	if len(resources) == 0 {
		resources = []auth.Resource{{Type: auth.AnyResource}}
	}
	all := []auth.Rule{}
	for _, resource := range resources {
		rules, err := users.RulesOn(ctx, c.raw, principal, resource)
		if err != nil {
			return []auth.Rule{}, err
		}
		all = append(all, rules...)
	}
	slices.SortFunc(all, compareRules)
	return all, nil
}

func compareRules(a, b auth.Rule) int {
	return cmp.Or(
		cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Pattern, b.Pattern),
		cmp.Compare(a.Permission, b.Permission), cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Host, b.Host),
	)
}

// isListed searches a result of ListACLs.
func isListed(list []auth.Rule, rule auth.Rule) bool {
	_, found := slices.BinarySearchFunc(list, rule, compareRules)
	return found
}

// CreateACLs creates ACLs of one principal. One that exists is unchanged.
func (c *Client) CreateACLs(ctx context.Context, principal string, rules []auth.Rule, dryRun bool) ([]Outcome, error) {
	existing, err := c.ListACLs(ctx, principal)
	if err != nil {
		return nil, err
	}
	return c.changeACLs(ctx, users.AddRules, rules, dryRun, func(rule auth.Rule) Action {
		if isListed(existing, rule) {
			return Unchanged
		}
		return Created
	})
}

// DeleteACLs deletes exactly these ACLs of one principal, or all of them if rules is nil. It refuses
// an ACL that does not exist: a mistyped revocation must not look successful.
func (c *Client) DeleteACLs(ctx context.Context, principal string, rules []auth.Rule, dryRun bool) ([]Outcome, error) {
	existing, err := c.ListACLs(ctx, principal)
	if err != nil {
		return nil, err
	}
	if rules == nil {
		if rules = existing; len(rules) == 0 {
			return nil, fmt.Errorf("%s has no ACLs", principal)
		}
	}
	for _, rule := range rules {
		if !isListed(existing, rule) {
			return nil, fmt.Errorf("%s has no ACL %q, and nothing was deleted; kaas acls list shows all", principal, users.Text(rule))
		}
	}
	return c.changeACLs(ctx, users.RemoveRules, rules, dryRun, func(auth.Rule) Action { return Deleted })
}

// changeACLs sends all ACLs in one request, so that an allow does not take effect before the deny
// that limits it.
func (c *Client) changeACLs(
	ctx context.Context, send func(context.Context, kmsg.Requestor, []auth.Rule) error,
	rules []auth.Rule, dryRun bool, action func(auth.Rule) Action,
) ([]Outcome, error) {
	rules = slices.Compact(slices.SortedFunc(slices.Values(rules), compareRules))
	steps := &users.Sequence{Cluster: c.raw}
	if dryRun {
		if err := MayAlterCluster(ctx, c.raw); err != nil {
			return nil, err
		}
	} else if err := send(ctx, steps, rules); err != nil {
		return nil, fmt.Errorf("%w; kaas acls list shows which ACLs there are now", err)
	}
	outcomes := make([]Outcome, len(rules))
	for i, rule := range rules {
		outcomes[i] = Outcome{Name: rule.Principal + " " + users.Text(rule), Action: action(rule)}
		outcomes[i].finish(dryRun, nil)
		outcomes[i].Error = errorText(steps.Unconfirmed)
	}
	return outcomes, nil
}
