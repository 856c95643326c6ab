package auth_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
)

func TestWarningOfAPrincipal(t *testing.T) {
	for principal, want := range map[string]string{
		"User:ada": "", "User:*": "", "Group:ops": "", "User:system:serviceaccount:shop:web": "",
		"system:serviceaccount:shop:web": "write User:system:serviceaccount:shop:web",
		"user:ada":                       "write User:ada",
		"GROUP:ops":                      "write Group:ops",
		"Group:*":                        "only User:* is a wildcard",
		"User:app-*":                     "only User:* is a wildcard",
	} {
		got := auth.Rule{Principal: principal, Resource: auth.Cluster, Name: auth.ClusterName}.Warning()
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", principal, got, want)
		}
	}
}

func TestRuleWarning(t *testing.T) {
	for _, test := range []struct {
		resource auth.ResourceType
		pattern  auth.PatternType
		name     string
		want     string
	}{
		{auth.Topic, auth.Literal, "*", ""},
		{auth.Topic, auth.Literal, "Orders_2.v-1", ""},
		{auth.Topic, auth.Prefixed, "secret-", ""},
		{auth.Group, auth.Literal, "any name, even this?", ""},
		{auth.Cluster, auth.Literal, auth.ClusterName, ""},
		{auth.Topic, auth.Literal, "secret-*", `"secret-*" matches no topic, so the ACL denies nothing: for all names that begin with "secret-"`},
		{auth.Topic, auth.Prefixed, "secret-*", `the prefix "secret-*" matches no topic`},
		{auth.Topic, auth.Prefixed, "*", "only as a whole literal name"},
		{auth.Topic, auth.Literal, "*-secret", "only as a whole literal name"},
		{auth.Topic, auth.Literal, "a,b", "topic names have only"},
		{auth.Topic, auth.Literal, "secret-?", "topic names have only"},
		{auth.Group, auth.Literal, "app-*", "only names that contain the star itself"},
		{auth.TransactionalID, auth.Literal, "a*b", "only names that contain the star itself"},
	} {
		got := auth.Rule{Resource: test.resource, Pattern: test.pattern, Name: test.name, Permission: auth.Deny}.Warning()
		if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%v %v %q: %q, want %q", test.resource, test.pattern, test.name, got, test.want)
		}
	}
}
