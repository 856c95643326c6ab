package integration_test

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	broker "github.com/kaas-rs/kaas/kaas-broker"
)

// The issuer has its own CA and wants a bearer token, as the API server of Kubernetes does.
func TestIssuerWithCAAndRotatingToken(t *testing.T) {
	tokens, dir := newIssuer(t), t.TempDir()
	var refused atomic.Bool
	token := writeFile(t, filepath.Join(dir, "token"), "expired\n")
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "Bearer rotated" {
			http.ServeFile(w, r, tokens.file)
			return
		}
		writeFile(t, token, "\ufeffrotated\r\n")
		refused.Store(true)
		w.WriteHeader(http.StatusUnauthorized)
	}))
	t.Cleanup(server.Close)
	ca := writeFile(t, filepath.Join(dir, "ca.pem"), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	const prefix = "listener.name.sasl_plaintext.oauthbearer."
	for _, trust := range []string{
		"kaas.sasl.oauthbearer.jwks.ca.files=" + ca,
		fmt.Sprintf(`sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ssl.truststore.type=PEM ssl.truststore.location=%q;`, ca),
	} {
		b, asked := guarded(t, tokens, prefix+trust, prefix+"sasl.oauthbearer.jwks.endpoint.url="+server.URL, prefix+"kaas.sasl.oauthbearer.jwks.token.files="+token)
		client := saslClient(t, b, oauth.Auth{Token: tokens.token(t, "ada", time.Hour)}.AsMechanism())
		for ctx := within(t); ; { // the first attempt may wait for the fetch that is refused
			if _, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client); err == nil {
				break
			} else if ctx.Err() != nil {
				t.Fatal(err)
			}
		}
		if got := <-asked; got != "User:ada" || !refused.Load() {
			t.Errorf("principal %q; the first token was refused: %t", got, refused.Load())
		}
	}
}

func TestUnreadableIssuerFilesStopTheStart(t *testing.T) {
	empty := writeFile(t, filepath.Join(t.TempDir(), "empty"), "\n")
	for setting, want := range map[string]string{
		"ca.files=" + empty:           "read its CAs",
		"token.files=" + empty:        "must hold one token",
		"token.files=" + empty + ".x": "read its bearer token",
	} {
		c := load(t, "--health-addr=off", "--listeners", "SASL_PLAINTEXT://127.0.0.1:0", "--override=sasl.enabled.mechanisms=OAUTHBEARER",
			"--override=kaas.sasl.plaintext.mechanisms=OAUTHBEARER", "--override=sasl.oauthbearer.expected.issuer=i",
			"--override=sasl.oauthbearer.jwks.endpoint.url=https://127.0.0.1:1", "--override=kaas.sasl.oauthbearer.jwks."+setting)
		b, err := broker.Open(within(t), broker.Options{Config: c})
		if err == nil {
			_ = b.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", setting, err, want)
		}
	}
}
