package scram_test

import (
	"crypto/fips140"
	"encoding/base64"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	client "github.com/xdg-go/scram"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
)

func TestShortKeysInFIPSMode(t *testing.T) {
	if !fips140.Enforced() { // the mode is chosen when a process starts
		again := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestShortKeysInFIPSMode$")
		again.Env = append(os.Environ(), "GODEBUG=fips140=only")
		if output, err := again.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		return
	}
	for name, hash := range map[string]client.HashGeneratorFcn{auth.ScramSHA256: client.SHA256, auth.ScramSHA512: client.SHA512} {
		known := users{}
		known.add(t, name, "ada", "p")
		known[name+" keyless"] = auth.Verifier{Salt: known[name+" ada"].Salt, Iterations: scram.DefaultIterations}
		if !scram.Matches(name, known[name+" ada"], "p") {
			t.Errorf("%s: a short password does not match", name)
		}
		mechanism, err := scram.New(name, known, func() []byte { return []byte("short") })
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			user, password string
			want           error
		}{{"ada", "p", nil}, {"ada", "q", auth.ErrRefused}, {"bob", "p", auth.ErrRefused}, {"keyless", "p", auth.ErrRefused}} {
			asking, _ := hash.NewClientUnprepped(c.user, c.password, "")
			// This client uses the password as an HMAC key, and keeps the result for the conversation.
			first, _, _ := mechanism.Start(auth.Client{}).Step(t.Context(), []byte("n,,n="+c.user+",r=nonce"))
			salt, _ := base64.StdEncoding.DecodeString(strings.Split(string(first), ",")[1][len("s="):])
			fips140.WithoutEnforcement(func() {
				_, _ = asking.GetStoredCredentialsWithError(client.KeyFactors{Salt: string(salt), Iters: scram.DefaultIterations})
			})
			if _, err := converse(t, asking.NewConversation(), mechanism.Start(auth.Client{})); !errors.Is(err, c.want) {
				t.Errorf("%s, user %s, password %s: %v", name, c.user, c.password, err)
			}
		}
	}
}
