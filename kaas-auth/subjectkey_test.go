package auth_test

import (
	"net/netip"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
)

func TestSubjectKeyHasOnlyWhatTheRulesName(t *testing.T) {
	deny := func(kind auth.ResourceType, principal, host string) auth.Rule {
		return auth.Rule{Resource: kind, Name: "x", Pattern: auth.Literal, Principal: principal, Host: host, Operation: auth.Read, Permission: auth.Deny}
	}
	rules := auth.NewRules([]auth.Rule{
		deny(auth.Topic, "User:app", "10.1.0.0/16"), deny(auth.Topic, auth.WildcardPrincipal, "fd00::/64"),
		deny(auth.Topic, "Group:ops", "10.2.0.1"), deny(auth.Group, "Group:dev", "*"),
	}, auth.RulesOptions{SuperUsers: []string{"Group:root"}})
	for name, c := range map[string]struct {
		addr   string
		groups []string
		want   string
	}{
		"nothing named":        {"10.2.0.1", []string{"Group:dev", "Group:other"}, "User:app"},
		"network":              {"10.1.2.3", nil, `"User:app" 10.1.0.0/16`},
		"mapped address":       {"::ffff:10.1.0.9", nil, `"User:app" 10.1.0.0/16`},
		"network of all users": {"fd00::1", nil, `"User:app" fd00::/64`},
		"unknown address":      {"", nil, `"User:app" ` + netip.Prefix{}.String()},
		"host of a group":      {"10.2.0.1", []string{"Group:ops"}, `"User:app" "Group:ops" 10.2.0.1/32`},
		"groups in any order":  {"10.3.0.1", []string{"Group:root", "Group:ops", "Group:root"}, `"User:app" "Group:ops" "Group:root"`},
	} {
		addr, _ := netip.ParseAddr(c.addr)
		if got := rules.SubjectKey(&auth.Subject{Principal: "User:app", Groups: c.groups, Addr: addr}, auth.Topic); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
