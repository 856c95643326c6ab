package export

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

const userPrefix = "User:"

// principals has a manifest for each principal with a password, an ACL or a quota.
type principals map[string]*manifest.User

func (p principals) get(principal string) *manifest.User {
	if p[principal] == nil {
		p[principal] = &manifest.User{Principal: principal}
	}
	return p[principal]
}

func (s *State) readUsers(ctx context.Context, cluster *admin.Client) error {
	rules, err := cluster.ListACLs(ctx, "")
	if err != nil && !users.Unruled(err) {
		return err
	}
	quotas, err := cluster.ListQuotas(ctx, nil)
	if err != nil && !errors.Is(err, users.ErrNoQuotas) {
		return err
	}
	passwords, err := users.Passwords(ctx, cluster)
	if err != nil {
		return err
	}
	all := principals{}
	s.addRules(all, rules)
	s.addQuotas(all, quotas)
	for name, mechanisms := range passwords {
		u := all.get(userPrefix + name)
		u.Password, u.Mechanism = true, slices.Max(mechanisms) // SCRAM-SHA-512 if it has both
	}
	for _, principal := range slices.Sorted(maps.Keys(all)) {
		s.objects.Users = append(s.objects.Users, *all[principal])
	}
	return nil
}

func (s *State) addRules(all principals, rules []auth.Rule) {
	seen := make(map[auth.Rule]bool, len(rules))
	for _, rule := range rules {
		if rule.Resource == auth.Cluster {
			rule.Pattern = auth.Literal // the cluster has one name, so a prefix means the same
		}
		if seen[rule] {
			continue
		}
		seen[rule] = true
		if err := manifest.CheckRule(rule); err != nil {
			s.Omitted = append(s.Omitted, fmt.Sprintf("the ACL %q of %s is left out: %v", users.Text(rule), rule.Principal, err))
			continue
		}
		u := all.get(rule.Principal)
		u.Rules = append(u.Rules, rule)
	}
}

func (s *State) addQuotas(all principals, quotas []users.Quota) {
	for _, q := range quotas {
		switch subject, named := admin.SubjectOf(q.Entity); {
		case len(q.Limits) == 0:
		case !named:
			s.Omitted = append(s.Omitted, fmt.Sprintf("the quota of %q is left out: a manifest cannot name it", q.Entity))
		case subject == manifest.Subject{User: subject.User} && subject.User != manifest.DefaultEntity && manifest.FitsUser(subject.User, q.Limits):
			all.get(userPrefix + subject.User).Quotas = q.Limits
		default:
			s.objects.Settings = append(s.objects.Settings, manifest.Settings{Subject: subject, Values: manifest.FormatLimits(q.Limits)})
		}
	}
}
