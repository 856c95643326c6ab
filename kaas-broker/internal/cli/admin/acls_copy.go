package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

// ACLCopy is what a source cluster has and this one lacks.
type ACLCopy struct {
	ACLs   []auth.Rule   `json:"acls"`
	Quotas []users.Quota `json:"quotas"`
	// NeedPassword are SCRAM users. Kafka does not reveal their credentials.
	NeedPassword []string `json:"needPassword"`
	// Skipped are the ACLs and quotas that are not copied.
	Skipped  []Skipped `json:"skipped,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`
	// Done is false in a dry run.
	Done bool `json:"done"`
}

// Skipped is something that cannot be copied.
type Skipped struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// clusterAccess is the ACLs, quotas and SCRAM users of a cluster.
type clusterAccess struct {
	acls      []auth.Rule
	quotas    []users.Quota
	passwords map[string][]string
	// noAuthorizer is why the cluster can have no ACLs, or nil.
	noAuthorizer error
	// quotasErr and passwordsErr are why those could not be read.
	quotasErr, passwordsErr error
}

func (c *Client) access(ctx context.Context) (a clusterAccess, err error) {
	if a.acls, err = c.ListACLs(ctx, ""); users.Unruled(err) {
		a.noAuthorizer = err
	} else if err != nil {
		return a, err
	}
	if a.quotas, err = c.ListQuotas(ctx, nil); !errors.Is(err, users.ErrNoQuotas) {
		a.quotasErr = err
	}
	a.passwords, a.passwordsErr = users.Passwords(ctx, c.raw)
	return a, nil
}

// PlanACLCopy compares this cluster with a source, and changes neither.
func (c *Client) PlanACLCopy(ctx context.Context, source *Client) (*ACLCopy, error) {
	from, err := source.access(ctx)
	if err != nil {
		return nil, sourceRefusal(err)
	}
	here, err := c.access(ctx)
	if err := cmp.Or(err, here.quotasErr, here.passwordsErr); err != nil {
		return nil, err
	}
	if len(from.acls) > 0 && here.noAuthorizer != nil {
		return nil, here.noAuthorizer
	}
	plan := &ACLCopy{ACLs: []auth.Rule{}, Quotas: []users.Quota{}, NeedPassword: []string{}}
	plan.addACLs(from.acls, here.acls)
	if plan.Warnings = append(plan.Warnings, users.Warnings(plan.ACLs)...); from.noAuthorizer != nil {
		plan.Warnings = append(plan.Warnings, "the source has no authorizer, and so no ACLs")
	}
	if from.quotasErr != nil {
		plan.Skipped = append(plan.Skipped, Skipped{"the source's quotas", sourceRefusal(from.quotasErr).Error()})
	}
	if from.passwordsErr != nil {
		plan.Warnings = append(plan.Warnings, "the source's SCRAM users are unknown: "+sourceRefusal(from.passwordsErr).Error())
	}
	plan.addQuotas(from.quotas, here.quotas)
	for _, user := range slices.Sorted(maps.Keys(from.passwords)) {
		if len(here.passwords[user]) == 0 {
			plan.NeedPassword = append(plan.NeedPassword, user)
		}
	}
	return plan, c.skipInvalidQuotas(ctx, plan)
}

func sourceRefusal(err error) error {
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return errors.New("the user in --source-config needs Describe and DescribeConfigs on the source cluster")
	}
	return fmt.Errorf("read the source: %w", err)
}

// skipInvalidQuotas lets the brokers validate each limit.
func (c *Client) skipInvalidQuotas(ctx context.Context, plan *ACLCopy) error {
	for _, q := range plan.Quotas {
		for _, key := range slices.Sorted(maps.Keys(q.Limits)) {
			err := users.AlterQuotas(ctx, c.raw, q.Entity, []users.Limit{{Key: key, To: new(q.Limits[key])}}, true)
			if errors.Is(err, kerr.InvalidRequest) {
				plan.Skipped = append(plan.Skipped, Skipped{fmt.Sprintf("%s %s", q.Entity, key), err.Error()})
				delete(q.Limits, key)
			} else if err != nil {
				return err
			}
		}
	}
	plan.Quotas = slices.DeleteFunc(plan.Quotas, func(q users.Quota) bool { return len(q.Limits) == 0 })
	return nil
}

func (p *ACLCopy) addQuotas(source, here []users.Quota) {
	existing := map[string]map[string]float64{}
	for _, q := range here {
		existing[q.Entity.String()] = q.Limits
	}
	for _, q := range source {
		own, missing := existing[q.Entity.String()], map[string]float64{}
		for _, key := range slices.Sorted(maps.Keys(q.Limits)) {
			if limit, set := own[key]; !set {
				missing[key] = q.Limits[key]
			} else if limit != q.Limits[key] {
				p.Warnings = append(p.Warnings, fmt.Sprintf("%s: %s stays %s, and is %s on the source; kaas quotas set changes it",
					q.Entity, key, *limitText(own, key), *limitText(q.Limits, key)))
			}
		}
		if len(missing) > 0 {
			p.Quotas = append(p.Quotas, users.Quota{Entity: q.Entity, Limits: missing})
		}
	}
}

// CopyACLs adds the ACLs and quotas of a plan. It creates all that deny before any that allows, so
// a copy that fails halfway grants nothing that the source denies.
func (c *Client) CopyACLs(ctx context.Context, plan *ACLCopy) error {
	for _, deny := range []bool{true, false} {
		rules := slices.DeleteFunc(slices.Clone(plan.ACLs), func(r auth.Rule) bool { return (r.Permission == auth.Deny) != deny })
		for chunk := range slices.Chunk(rules, changesPerRequest) {
			if err := users.AddRules(ctx, c.raw, chunk); err != nil {
				return err
			}
		}
	}
	for _, q := range plan.Quotas {
		var limits []users.Limit
		for key, limit := range q.Limits {
			limits = append(limits, users.Limit{Key: key, To: &limit})
		}
		if err := users.AlterQuotas(ctx, c.raw, q.Entity, limits, false); err != nil {
			return fmt.Errorf("%s: %w", q.Entity, err)
		}
	}
	plan.Done = true
	return nil
}
