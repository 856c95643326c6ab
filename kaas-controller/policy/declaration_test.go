package policy_test

import (
	"errors"
	"maps"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// says is a declaration that lets ada read topics.
func says(limits map[string]float64, topics ...string) policy.Declaration {
	d := policy.Declaration{UID: "1", Principal: "User:ada", Limits: limits}
	for _, topic := range topics {
		d.Rules = append(d.Rules, readsTopic("ada", topic))
	}
	return d
}

func readsTopic(user, topic string) auth.Rule {
	return auth.Rule{
		Resource: auth.Topic, Name: topic, Pattern: auth.Literal, Principal: "User:" + user, Host: auth.Wildcard, Operation: auth.Read, Permission: auth.Allow,
	}
}

func limitsOf(p *policy.Policy, user string) map[string]float64 {
	for _, quota := range p.Quotas {
		if quota.Entity == (auth.Entity{User: user}) {
			return quota.Limits
		}
	}
	return nil
}

// An administrator changes the policy between declarations.
func TestOnlyDifferencesOfDeclarationsCount(t *testing.T) {
	type limits = map[string]float64
	p := policy.New().Clone()
	p.Rules = []auth.Rule{readsTopic("bob", "bobs"), readsTopic("ada", "before")}
	p.Quotas = []auth.Quota{{Entity: auth.Entity{User: "ada"}, Limits: limits{auth.RequestPercentage: 1}}}
	check := func(step, rules string, quotas limits) {
		t.Helper()
		if got := allowed(p); got != rules || !maps.Equal(limitsOf(p, "ada"), quotas) {
			t.Errorf("%s: rules for %s, quotas %v; want %s, %v", step, got, limitsOf(p, "ada"), rules, quotas)
		}
	}
	must.Succeed(t, p.Declare("a", says(limits{auth.ProduceByteRate: 5, auth.FetchByteRate: 5}, "a", "b")))
	check("first", "bobs a b", limits{auth.ProduceByteRate: 5, auth.FetchByteRate: 5})

	p.Rules = []auth.Rule{readsTopic("bob", "bobs"), readsTopic("ada", "b"), readsTopic("ada", "tool")}
	p.Quotas[0].Limits = limits{auth.ProduceByteRate: 7, auth.FetchByteRate: 5}
	must.Succeed(t, p.Declare("a", says(limits{auth.ProduceByteRate: 5, auth.FetchByteRate: 6}, "a", "c")))
	check("changed", "bobs tool c", limits{auth.ProduceByteRate: 7, auth.FetchByteRate: 6})

	if err := p.Declare("other", says(nil, "x")); !errors.Is(err, policy.ErrDeclaredTwice) {
		t.Errorf("a second object for ada: %v", err)
	}
	group := says(nil)
	group.Principal = "Group:ops"
	group.Rules = []auth.Rule{{Resource: auth.Topic, Name: "ops", Pattern: auth.Literal, Principal: "Group:ops", Host: auth.Wildcard, Operation: auth.Read, Permission: auth.Allow}}
	must.Succeed(t, p.Declare("a", group))
	check("for another principal", "bobs tool ops", nil)
	p.Undeclare("a")
	check("gone", "bobs tool", nil)
	if len(p.Declared) != 0 || len(p.Quotas) != 0 {
		t.Errorf("left: %v, %v", p.Declared, p.Quotas)
	}
}

func TestDeletedDeclarationKeepsTheDenyRulesOfAUser(t *testing.T) {
	for name, c := range map[string]struct {
		principal string
		password  bool
		want      string
	}{
		"password":    {"User:ada", true, "secret"},
		"certificate": {"User:CN=ada", false, "secret"},
		"group":       {"Group:ops", false, ""},
		"everybody":   {auth.WildcardPrincipal, false, ""},
	} {
		allow, deny := readsTopic("", "orders"), readsTopic("", "secret")
		allow.Principal, deny.Principal, deny.Permission = c.principal, c.principal, auth.Deny
		p := policy.New()
		must.Succeed(t, p.Declare("a", policy.Declaration{Principal: c.principal, Rules: []auth.Rule{allow, deny}}))
		if c.password {
			p.DeclarePassword("a", auth.Credential{Revision: "1", Mechanism: auth.ScramSHA512})
		}
		p.Undeclare("a")
		if got := allowed(p); got != c.want {
			t.Errorf("%s: rules for %q are left, want %q", name, got, c.want)
		}
	}
}
