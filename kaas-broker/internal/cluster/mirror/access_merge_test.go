package mirror

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// acls reads a list such as "+ada:orders -*:cluster@host": + allows and - denies Read on a topic, or
// Alter on the cluster.
func acls(text string) (rules []auth.Rule) {
	for word := range strings.FieldsSeq(text) {
		user, name, _ := strings.Cut(word[1:], ":")
		r := auth.Rule{Resource: auth.Topic, Pattern: auth.Literal, Principal: userPrefix + user, Host: "*", Operation: auth.Read, Permission: auth.Allow}
		if bare, host, named := strings.Cut(name, "@"); named {
			name, r.Host = bare, host
		}
		r.Name = name
		if name == "cluster" {
			r.Resource, r.Name, r.Operation = auth.Cluster, auth.ClusterName, auth.Alter
		}
		if word[0] == '-' {
			r.Permission = auth.Deny
		}
		rules = append(rules, r)
	}
	return rules
}

func TestMergeOfACLs(t *testing.T) {
	for name, c := range map[string]struct {
		here    string
		sources []string // one reading after the other
		users   []string // of the source; ada has a password here
		want    string
		warning string
	}{
		"a revocation":                   {sources: []string{"+a:t +b:t", "+a:t"}, want: "+a:t"},
		"an ACL that both had":           {here: "+b:t", sources: []string{"+a:t +b:t", "+a:t"}, want: "+a:t"},
		"ACLs that the source never had": {here: "+a:u -b:t", sources: []string{"+a:t", "+b:t"}, want: "+a:u -b:t +b:t"},
		"a revocation after an outage":   {sources: []string{"+a:t +b:t", "", "+a:t"}, want: "+a:t"},
		"an empty answer":                {sources: []string{"+a:t -b:t", ""}, want: "+a:t -b:t"},
		"a declared user":                {here: "+declared:t", sources: []string{"+declared:t +declared:u", "+a:t"}, want: "+declared:t +a:t"},
		"a super user":                   {sources: []string{"+root:t +a:t"}, want: "+a:t"},
		"an administrator here": {
			here: "+ops:cluster +ops:t", sources: []string{"+ops:cluster +ops:t", "-ops:u"}, want: "+ops:cluster +ops:t",
		},
		"an administrator of the source": {sources: []string{"+ops:cluster +ops:t", "+ops:cluster +ops:t", "+a:t"}, want: "+a:t"},
		"a DENY that locks out": {
			here: "+ops:cluster", sources: []string{"-*:cluster +b:cluster +a:t"}, want: "+ops:cluster +a:t", warning: "lock out",
		},
		"a new DENY that kaas refuses":    {sources: []string{"+a:t +a:u", "+a:t +a:u -a:t@host"}, want: "+a:u", warning: "withheld"},
		"a DENY that is replaced":         {sources: []string{"+a:t -a:t@host", "+a:t -a:t@10.0.0.1"}, want: "+a:t -a:t@10.0.0.1"},
		"a DENY of a declared user":       {sources: []string{"+*:t -declared:t +a:t"}, want: "+a:t", warning: "withheld"},
		"a DENY that both declare":        {here: "-declared:t", sources: []string{"+*:t -declared:t"}, want: "-declared:t +*:t"},
		"a DENY of a removed user":        {sources: []string{"+*:t -ada:t +ada:u", "+*:t", "+*:t"}, want: "+*:t -ada:t"},
		"a DENY of a user that remains":   {sources: []string{"+*:t -ada:t", "+*:t"}, users: []string{"ada"}, want: "+*:t"},
		"a DENY of a user without access": {sources: []string{"+*:t -b:t", "+*:t"}, want: "+*:t"},
	} {
		t.Run(name, func(t *testing.T) {
			p := &policy.Policy{
				Rules: acls(c.here), Declared: map[string]policy.Declaration{"d": {Principal: "User:declared"}},
				Users: map[string]policy.Verifiers{"ada": {auth.ScramSHA512: {}}},
			}
			m := &accessMerge{}
			for _, source := range c.sources {
				m = mergeAccess(p, m.followed, sourceAccess{acls: acls(source), users: c.users}, []string{"User:root"})
				p.Rules = m.rules
			}
			if got, want := setOf(aclTexts(p.Rules)), setOf(aclTexts(acls(c.want))); !slices.Equal(got, want) || len(p.Rules) != len(want) {
				t.Errorf("got %q, want %q", aclTexts(p.Rules), want)
			}
			if warnings := strings.Join(m.warnings, "\n"); !strings.Contains(warnings, c.warning) || (warnings == "") != (c.warning == "") {
				t.Errorf("warnings %q, want %q", warnings, c.warning)
			}
		})
	}
}

// That also keeps a revocation in force in two clusters that follow each other.
func TestMergeKeepsARevocationThatWasMadeHere(t *testing.T) {
	theirs := sourceAccess{acls: acls("+a:t +b:t")}
	first := mergeAccess(&policy.Policy{}, policy.MirrorAccess{}, theirs, nil)
	if second := mergeAccess(&policy.Policy{Rules: acls("+a:t")}, first.followed, theirs, nil); len(second.rules) != 1 {
		t.Errorf("got %q", aclTexts(second.rules))
	}
}

func TestMergeOfQuotas(t *testing.T) {
	limits := func(rates map[string]float64) (all []limit) {
		for user, rate := range rates {
			all = append(all, limit{limitName{auth.Entity{User: user}, auth.FetchByteRate}, rate})
		}
		return all
	}
	p := &policy.Policy{Quotas: quotasOf(limits(map[string]float64{"local": 1, "differs": 1, "equal": 1, "root": 1}))}
	m := &accessMerge{}
	for _, rates := range []map[string]float64{
		{"differs": 2, "equal": 1, "root": 1, "changed": 1, "removed": 1}, nil, {"differs": 3, "equal": 3, "root": 3, "changed": 3},
	} {
		m = mergeAccess(p, m.followed, sourceAccess{limits: limits(rates)}, []string{"User:root"})
		p.Quotas = quotasOf(m.limits)
	}
	got := map[string]float64{}
	for _, l := range m.limits {
		got[l.entity.User] += l.value
	}
	if want := "map[changed:3 differs:1 equal:3 local:1 root:1]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestStoredDigestsStayTheSame(t *testing.T) {
	got := aclDigest(acls("+a:t")[0]) + " " + limitDigest(limit{limitName{auth.Entity{User: "a"}, auth.FetchByteRate}, 1.5})
	if want := "iHTu+ZshYD4LIUKikNgs 45eI6WhznU60Qskk8BDO"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
