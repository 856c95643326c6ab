package policy_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/internal/must"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

func TestDeclaredPassword(t *testing.T) {
	p := policy.New()
	declare := func(principal string) { must.Succeed(t, p.Declare("ada", policy.Declaration{Principal: principal})) }
	give := func(revision, mechanism string) {
		p.DeclarePassword("ada", auth.Credential{Revision: revision, Mechanism: mechanism})
	}
	for _, step := range []struct {
		name, want string
		do         func()
	}{
		{"not declared", "", func() { give("1", "512") }},
		{"given", "ada 512", func() { declare("User:ada"); give("1", "512") }},
		{"declared again", "ada 512", func() { declare("User:ada") }},
		{"deleted by an administrator", "", func() { delete(p.Users, "ada"); give("1", "512") }},
		{"next revision", "ada 512", func() { give("2", "512") }},
		{"other mechanism", "ada 256", func() { give("3", "256") }},
		{"other principal", "bob 256", func() { declare("User:bob"); give("3", "256") }},
		{"object deleted", "", func() { p.Users["bob"] = policy.Verifiers{"256": {}, "512": {}}; p.Undeclare("ada") }},
		{"everybody", "", func() { declare(auth.WildcardPrincipal); give("4", "256") }},
	} {
		step.do()
		got := ""
		for user, verifiers := range p.Users {
			got += user
			for mechanism := range verifiers {
				got += " " + mechanism
			}
		}
		if got != step.want {
			t.Errorf("%s: passwords of %q, want %q", step.name, got, step.want)
		}
	}
}
