package config_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func TestAuthorization(t *testing.T) {
	const on = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
	cases := []struct {
		name, file string
		env        []string
		want       config.Authorization
		warns      bool
	}{
		{"off", "", nil, config.Authorization{}, false},
		{"on", on, nil, config.Authorization{Enabled: true}, false},
		{"its old name", "authorizer.class.name=kafka.security.authorizer.AclAuthorizer", nil, config.Authorization{Enabled: true}, false},
		{"super users", on + "super.users=User:ada; User:CN=eve,O=x,C=y;", nil, config.Authorization{Enabled: true, SuperUsers: []string{"User:ada", "User:CN=eve,O=x,C=y"}}, false},
		{"by commas", on, []string{"KAAS_SUPER_USERS=User:ada,Group:ops"}, config.Authorization{Enabled: true, SuperUsers: []string{"User:ada", "Group:ops"}}, false},
		{"by variable", "", []string{"KAAS_AUTHORIZATION_TYPE=simple"}, config.Authorization{Enabled: true}, false},
		{"what has no rule", on + "allow.everyone.if.no.acl.found=true", nil, config.Authorization{Enabled: true, AllowUnruled: true}, false},
		{"super users without it", "super.users=User:ada", nil, config.Authorization{SuperUsers: []string{"User:ada"}}, true},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			loaded := load(t, nil, c.env, c.file)
			got := loaded.Authorization
			if got.Enabled != c.want.Enabled || got.AllowUnruled != c.want.AllowUnruled || !slices.Equal(got.SuperUsers, c.want.SuperUsers) {
				t.Errorf("%+v", got)
			}
			warned := slices.ContainsFunc(loaded.Warnings, func(w config.Warning) bool { return strings.Contains(w.Message, "allowed every operation") })
			if warned != c.warns || len(loaded.Warnings) > 0 != c.warns {
				t.Errorf("warnings %v", loaded.Warnings)
			}
		})
	}
}

// Rules would be about other users than those that Kafka makes.
func TestPrincipalBuilder(t *testing.T) {
	const on = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
	for file, refused := range map[string]bool{
		"principal.builder.class=org.example.Builder":      false,
		on + "principal.builder.class=org.example.Builder": true,
		on + "listeners=A_B://h:1\nlistener.security.protocol.map=A_B:PLAINTEXT\nlistener.name.a.b.principal.builder.class=x.Y": true,
		on + "listener.name.plaintext.principal.builder.class=org.example.Builder":                                              true,
		on + "principal.builder.class=org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder":              false,
	} {
		_, err := config.Load(input([]string{"--config=server.properties"}, nil, file))
		if errors.Is(err, config.ErrNotServed) != refused || err != nil != refused {
			t.Errorf("%s: %v", file, err)
		}
	}
}
