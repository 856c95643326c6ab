package users_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/users"
)

func TestParseGrant(t *testing.T) {
	for text, want := range map[string]string{
		"read topic orders":           "allow read topic orders",
		"read,Write  TOPIC orders-*":  "allow read topic orders-*, allow write topic orders-*",
		"read topic *-a":              `allow read topic "*-a" (literal)`,
		"read topic a**":              `allow read topic "a*" (prefixed)`,
		"all topic *":                 "allow all topic *",
		"describe-configs topic a":    "allow describe-configs topic a",
		"write transactional-id shop": "allow write transactional-id shop",
		"idempotent-write cluster":    "allow idempotent-write cluster",
		"":                            "want OPERATIONS TYPE NAME",
		"orders":                      "want OPERATIONS TYPE NAME",
		"read topic a b":              "want OPERATIONS TYPE NAME",
		"read orders a":               `"orders" is no type`,
		"read any a":                  `"any" is no type`,
		"read topic":                  "which topic?",
		"create cluster c":            "the cluster has no name",
		"eat topic a":                 `"eat" is no operation`,
		"read, topic a":               `"" is no operation`,
		"any topic a":                 `"any" is no operation`,
	} {
		t.Run(text, func(t *testing.T) {
			rules, err := users.ParseGrant("User:ada", text)
			var got []string
			for _, rule := range rules {
				if rule.Principal != "User:ada" {
					t.Errorf("it is for %s", rule.Principal)
				}
				got = append(got, users.Text(rule))
			}
			if err != nil {
				got = append(got, err.Error())
			}
			if err == nil != strings.HasPrefix(want, "allow ") || !strings.Contains(strings.Join(got, ", "), want) {
				t.Errorf("got %v, want %s", got, want)
			}
		})
	}
}
