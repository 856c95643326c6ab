package adminauth_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/sasl"
	client "github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/adminauth"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// authenticate returns the authenticated principal, or nothing if authentication fails.
func authenticate(t *testing.T, server auth.Mechanism, user sasl.Mechanism) string {
	t.Helper()
	session, token, err := user.Authenticate(context.Background(), "")
	if err != nil {
		t.Fatal(err)
	}
	exchange := server.Start(auth.Client{})
	for {
		answer, done, err := exchange.Step(t.Context(), token)
		if err != nil {
			return ""
		}
		if done != nil {
			return done.Subject.Principal
		}
		if _, token, err = session.Challenge(answer); err != nil {
			t.Fatal(err)
		}
	}
}

// Only a client that can read the policy is the owner, even if an administrator has made a user of
// that name.
func TestOwner(t *testing.T) {
	decided := policy.New()
	decided.Users = map[string]policy.Verifiers{}
	for _, user := range []string{"ada", adminauth.User} {
		verifier, err := scram.NewVerifier(auth.ScramSHA512, "secret", 0)
		if err != nil {
			t.Fatal(err)
		}
		decided.Users[user] = policy.Verifiers{auth.ScramSHA512: &verifier}
	}
	secret := func() []byte { return decided.Salt }
	mechanism, err := scram.New(auth.ScramSHA512, adminauth.NewVerifiers(decided, secret), secret)
	if err != nil {
		t.Fatal(err)
	}
	server := adminauth.Mechanism(mechanism)

	credentials, err := adminauth.Credentials(write(t, decided))
	if err != nil {
		t.Fatal(err)
	}
	stranger, err := adminauth.Credentials(write(t, policy.New()))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		user sasl.Mechanism
		want string
	}{
		"owner":                    {credentials[0], adminauth.Principal},
		"owner of another cluster": {stranger[0], ""},
		"user":                     {client.Auth{User: "ada", Pass: "secret"}.AsSha512Mechanism(), "User:ada"},
		"user of the owner's name": {client.Auth{User: adminauth.User, Pass: "secret"}.AsSha512Mechanism(), ""},
	} {
		t.Run(name, func(t *testing.T) {
			if got := authenticate(t, server, c.user); got != c.want {
				t.Errorf("logged in as %q, want %q", got, c.want)
			}
		})
	}
}

// write makes a data directory with a policy.
func write(t *testing.T, decided *policy.Policy) string {
	t.Helper()
	data, err := decided.Encode()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "__cluster"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "__cluster", "users.00000001.json"), data, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}
