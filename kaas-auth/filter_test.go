package auth_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
)

func TestFilter(t *testing.T) {
	rules := map[string]auth.Rule{
		"literal":   {Resource: auth.Topic, Name: "orders", Pattern: auth.Literal, Principal: "User:ada", Host: "*", Operation: auth.Read, Permission: auth.Allow},
		"prefix":    {Resource: auth.Topic, Name: "ord", Pattern: auth.Prefixed, Principal: "User:*", Host: "10.0.0.1", Operation: auth.All, Permission: auth.Deny},
		"wildcard":  {Resource: auth.Topic, Name: "*", Pattern: auth.Literal, Principal: "User:ada", Host: "*", Operation: auth.Write, Permission: auth.Allow},
		"star":      {Resource: auth.Topic, Name: "*", Pattern: auth.Prefixed, Principal: "User:ada", Host: "*", Operation: auth.Write, Permission: auth.Allow},
		"group":     {Resource: auth.Group, Name: "orders", Pattern: auth.Literal, Principal: "User:ada", Host: "*", Operation: auth.Read, Permission: auth.Allow},
		"elsewhere": {Resource: auth.Topic, Name: "orders.eu", Pattern: auth.Literal, Principal: "User:bob", Host: "*", Operation: auth.Read, Permission: auth.Allow},
	}
	topics := func(pattern auth.PatternType, name string) auth.Filter {
		f := auth.AnyRule()
		f.Resource, f.Pattern, f.Name = auth.Topic, pattern, &name
		return f
	}
	with := func(change func(*auth.Filter)) auth.Filter {
		f := auth.AnyRule()
		change(&f)
		return f
	}
	ada, anyPrincipal, anywhere, empty := "User:ada", auth.WildcardPrincipal, auth.Wildcard, ""
	cases := []struct {
		name   string
		filter auth.Filter
		want   []string
	}{
		{"zero", auth.Filter{}, nil},
		{"any", auth.AnyRule(), []string{"literal", "prefix", "wildcard", "star", "group", "elsewhere"}},
		{"any type", with(func(f *auth.Filter) { f.Resource = auth.Group }), []string{"group"}},
		{"MATCH", topics(auth.Match, "orders"), []string{"literal", "prefix", "wildcard"}},
		{"MATCH a wildcard", topics(auth.Match, "*"), []string{"wildcard", "star"}},
		{"MATCH without a name", with(func(f *auth.Filter) { f.Pattern = auth.Match }), []string{"literal", "prefix", "wildcard", "star", "group", "elsewhere"}},
		{"MATCH an empty name", topics(auth.Match, empty), []string{"wildcard"}},
		{"ANY pattern with a name", topics(auth.AnyPattern, "*"), []string{"wildcard", "star"}},
		{"ANY pattern is no MATCH", topics(auth.AnyPattern, "orders"), []string{"literal"}},
		{"LITERAL", topics(auth.Literal, "*"), []string{"wildcard"}},
		{"PREFIXED", topics(auth.Prefixed, "ord"), []string{"prefix"}},
		{"PREFIXED is compared whole", topics(auth.Prefixed, "orders"), nil},
		{"unknown pattern", topics(5, "orders"), nil},
		{"principal", with(func(f *auth.Filter) { f.Principal = &anyPrincipal }), []string{"prefix"}},
		{"host", with(func(f *auth.Filter) { f.Principal, f.Host, f.Resource = &ada, &anywhere, auth.Topic }), []string{"literal", "wildcard", "star"}},
		{"operation ALL", with(func(f *auth.Filter) { f.Operation = auth.All }), []string{"prefix"}},
		{"permission", with(func(f *auth.Filter) { f.Permission = auth.Deny }), []string{"prefix"}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			wanted := map[string]bool{}
			for _, name := range c.want {
				wanted[name] = true
			}
			for name, rule := range rules {
				if got := c.filter.Matches(rule); got != wanted[name] {
					t.Errorf("%s: %t", name, got)
				}
			}
		})
	}
}
