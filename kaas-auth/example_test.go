package auth_test

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-auth"
)

func ExampleNewRules() {
	rules := auth.NewRules([]auth.Rule{
		{
			Resource: auth.Topic, Name: "orders.", Pattern: auth.Prefixed,
			Principal: "User:ada", Host: auth.Wildcard, Operation: auth.Read, Permission: auth.Allow,
		},
		{
			Resource: auth.Topic, Name: "orders.secret", Pattern: auth.Literal,
			Principal: auth.WildcardPrincipal, Host: auth.Wildcard, Operation: auth.All, Permission: auth.Deny,
		},
	}, auth.RulesOptions{SuperUsers: []string{"User:root"}})
	for _, name := range []string{"orders.eu", "orders.secret", "payments"} {
		topic := auth.Resource{Type: auth.Topic, Name: name}
		fmt.Println(name, rules.Authorize(&auth.Subject{Principal: "User:ada"}, auth.Read, topic), rules.Authorize(&auth.Subject{Principal: "User:root"}, auth.Read, topic))
	}
	// Output:
	// orders.eu true true
	// orders.secret false true
	// payments false true
}
