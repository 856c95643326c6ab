package integration_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

const (
	guardedListener = "SASL_PLAINTEXT"
	tokenIssuer     = "https://id.example.com"
)

// issuer signs tokens; its public key is in a file.
type issuer struct {
	key  *ecdsa.PrivateKey
	file string
}

func newIssuer(t *testing.T) issuer {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	point, err := key.PublicKey.Bytes() // 4, x, y
	if err != nil {
		t.Fatal(err)
	}
	encode := base64.RawURLEncoding.EncodeToString
	set := fmt.Sprintf(`{"keys":[{"kty":"EC","crv":"P-256","kid":"1","x":%q,"y":%q}]}`, encode(point[1:33]), encode(point[33:]))
	file := filepath.Join(t.TempDir(), "keys.json")
	if err := os.WriteFile(file, []byte(set), 0o600); err != nil {
		t.Fatal(err)
	}
	return issuer{key, file}
}

// token is for a user, and ends after some time.
func (i issuer) token(t *testing.T, user string, life time.Duration) string {
	t.Helper()
	part := func(content map[string]any) string {
		text, err := json.Marshal(content)
		if err != nil {
			t.Fatal(err)
		}
		return base64.RawURLEncoding.EncodeToString(text)
	}
	now := time.Now()
	signed := part(map[string]any{"alg": "ES256", "kid": "1"}) + "." +
		part(map[string]any{"iss": tokenIssuer, "sub": user, "iat": now.Unix(), "exp": now.Add(life).Unix()})
	digest := sha256.Sum256([]byte(signed))
	r, s, err := ecdsa.Sign(rand.Reader, i.key, digest[:])
	if err != nil {
		t.Fatal(err)
	}
	signature := make([]byte, 64)
	r.FillBytes(signature[:32])
	s.FillBytes(signature[32:])
	return signed + "." + base64.RawURLEncoding.EncodeToString(signature)
}

// guarded runs a broker that knows ada's password and the issuer, and tells who asks for metadata.
func guarded(t *testing.T, tokens issuer, settings ...string) (b *broker.Broker, asked <-chan string) {
	t.Helper()
	arguments := []string{"--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0," + guardedListener + "://127.0.0.1:0"}
	for _, setting := range append([]string{
		"sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256,PLAIN,OAUTHBEARER", "kaas.sasl.plaintext.mechanisms=PLAIN,OAUTHBEARER",
		"sasl.oauthbearer.expected.issuer=" + tokenIssuer, "sasl.oauthbearer.jwks.endpoint.url=" + tokens.file,
	}, settings...) {
		arguments = append(arguments, "--override", setting)
	}
	principals := make(chan string, 1000)
	b = open(t, broker.Options{Config: load(t, arguments...), WrapAPI: func(api protocol.API) protocol.API {
		const keyMetadata = 3
		if start := api.Start; api.Key == keyMetadata {
			api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
				principals <- r.Conn.Principal()
				return start(ctx, r)
			}
		}
		return api
	}})
	serve(t, b)
	setPassword(t, b, "ada", "lovelace")
	for len(principals) > 0 {
		<-principals
	}
	return b, principals
}

// setPassword creates a user who can authenticate with every mechanism that takes a password.
func setPassword(t *testing.T, b *broker.Broker, user, password string) {
	t.Helper()
	client := newClient(t, b)
	defer client.Close()
	for _, mechanism := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		upsert := kadm.UpsertSCRAM{User: user, Mechanism: mechanism, Iterations: 4096, Password: password}
		altered, err := kadm.NewClient(client).AlterUserSCRAMs(within(t), nil, []kadm.UpsertSCRAM{upsert})
		if err := errors.Join(err, altered.Error()); err != nil {
			t.Fatal(err)
		}
	}
}

func saslClient(t *testing.T, b *broker.Broker, mechanism sasl.Mechanism, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	return newClient(t, b, append([]kgo.Opt{kgo.SeedBrokers(b.Addr(guardedListener).String()), kgo.SASL(mechanism)}, options...)...)
}

func TestAuthentication(t *testing.T) {
	tokens, stranger := newIssuer(t), newIssuer(t)
	b, asked := guarded(t, tokens)
	for name, c := range map[string]struct{ right, wrong sasl.Mechanism }{
		"SCRAM-SHA-512": {scram.Auth{User: "ada", Pass: "lovelace"}.AsSha512Mechanism(), scram.Auth{User: "ada", Pass: "byron"}.AsSha512Mechanism()},
		"SCRAM-SHA-256": {scram.Auth{User: "ada", Pass: "lovelace"}.AsSha256Mechanism(), scram.Auth{User: "eve", Pass: "lovelace"}.AsSha256Mechanism()},
		"PLAIN":         {plain.Auth{User: "ada", Pass: "lovelace"}.AsMechanism(), plain.Auth{User: "ada", Pass: "byron"}.AsMechanism()},
		"OAUTHBEARER": {
			oauth.Auth{Token: tokens.token(t, "ada", time.Hour)}.AsMechanism(),
			oauth.Auth{Token: stranger.token(t, "ada", time.Hour)}.AsMechanism(),
		},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := kmsg.NewPtrMetadataRequest().RequestWith(within(t), saslClient(t, b, c.right)); err != nil {
				t.Fatal(err)
			}
			if got := <-asked; got != "User:ada" {
				t.Errorf("principal %q", got)
			}
			if _, err := kmsg.NewPtrMetadataRequest().RequestWith(within(t), saslClient(t, b, c.wrong)); !errors.Is(err, kerr.SaslAuthenticationFailed) {
				t.Errorf("wrong credentials: %v", err)
			}
		})
	}
}

// authentications counts a client's authentications.
type authentications struct{ connections, handshakes chan struct{} }

func (l authentications) OnBrokerConnect(kgo.BrokerMetadata, time.Duration, net.Conn, error) {
	l.connections <- struct{}{}
}

func (l authentications) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	const keySASLHandshake = 17
	if key == keySASLHandshake {
		l.handshakes <- struct{}{}
	}
}

// A client reauthenticates repeatedly on the connections it has, and loses no record.
func TestReauthenticationWhileAClientWorks(t *testing.T) {
	testtier.Change(t)
	b, _ := guarded(t, newIssuer(t), "connections.max.reauth.ms=2200")
	if err := b.CreateTopic(within(t), "orders", 1, nil); err != nil {
		t.Fatal(err)
	}
	seen := authentications{make(chan struct{}, 1000), make(chan struct{}, 1000)}
	client := saslClient(t, b, scram.Auth{User: "ada", Pass: "lovelace"}.AsSha512Mechanism(), kgo.DefaultProduceTopic("orders"), kgo.WithHooks(seen))
	const again = 2
	for produced := int64(0); len(seen.handshakes) < len(seen.connections)+again; produced++ {
		record, err := client.ProduceSync(within(t), kgo.StringRecord("x")).First()
		if err != nil || record.Offset != produced {
			t.Fatalf("record %d: offset %d, %v", produced, record.Offset, err)
		}
	}
	if connections := len(seen.connections); connections > 3 {
		t.Errorf("%d connections", connections)
	}
}
