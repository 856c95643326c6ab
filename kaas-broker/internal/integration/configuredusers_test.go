package integration_test

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func TestUsersOfJAASOptions(t *testing.T) {
	b, asked := guarded(t, newIssuer(t),
		`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="broker" password="own" user_bob="builder";`)
	if _, err := kmsg.NewPtrMetadataRequest().RequestWith(within(t), saslClient(t, b, plain.Auth{User: "bob", Pass: "builder"}.AsMechanism())); err != nil {
		t.Fatal(err)
	}
	if got := <-asked; got != "User:bob" {
		t.Errorf("principal %q", got)
	}
	for name, wrong := range map[string]sasl.Mechanism{
		"a wrong password":       plain.Auth{User: "bob", Pass: "own"}.AsMechanism(),
		"the broker's own login": plain.Auth{User: "broker", Pass: "own"}.AsMechanism(),
		"a stored user":          plain.Auth{User: "ada", Pass: "lovelace"}.AsMechanism(),
		"another mechanism":      scram.Auth{User: "bob", Pass: "builder"}.AsSha512Mechanism(),
	} {
		if _, err := kmsg.NewPtrMetadataRequest().RequestWith(within(t), saslClient(t, b, wrong)); !errors.Is(err, kerr.SaslAuthenticationFailed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
