package auth_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
)

func TestRulesZeroOptionsAllowNothingMore(t *testing.T) {
	root := []string{"User:root"}
	for _, o := range []auth.RulesOptions{{SuperUsers: root, AllowUnruled: true}, {SuperUsers: root}, {AllowUnruled: true}, {}} {
		rules := auth.NewRules([]auth.Rule{{
			Resource: auth.Topic, Name: "ruled", Pattern: auth.Literal, Principal: "User:ada", Host: auth.Wildcard,
			Operation: auth.Read, Permission: auth.Allow,
		}}, o)
		for _, c := range []struct {
			principal, topic string
			want             bool
		}{
			{"User:ada", "ruled", true},
			{"User:bob", "ruled", false},
			{"", "ruled", false},
			{"User:root", "ruled", o.SuperUsers != nil},
			{"User:bob", "other", o.AllowUnruled},
		} {
			if rules.Authorize(&auth.Subject{Principal: c.principal}, auth.Read, auth.Resource{Type: auth.Topic, Name: c.topic}) != c.want {
				t.Errorf("%+v: %+v", o, c)
			}
		}
	}
}
