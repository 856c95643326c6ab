package clientconfig_test

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

const (
	strimziHead = `bootstrap.servers=old:9092
security.protocol=SASL_PLAINTEXT
sasl.mechanism=OAUTHBEARER
sasl.login.callback.handler.class=io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler
sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required \
  `
	strimziClient   = `oauth.client.id="shop" oauth.client.secret="s3cr+t" `
	strimziEndpoint = `oauth.token.endpoint.uri="https://id.test/token" `
)

// commandMessage is firstMessage for the file of a command.
func commandMessage(t *testing.T, text string) string {
	t.Helper()
	options, err := (&clientconfig.File{Path: write(t, text)}).Options(t.Context())
	if err != nil {
		return err.Error()
	}
	client, err := kgo.NewClient(append(options, kgo.DisableClientMetrics())...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	return firstMessage(t.Context(), clientconfig.Inline{SASL: client.OptValue(kgo.SASL).([]sasl.Mechanism)[0]})
}

func TestOAuthOptionsOfStrimzi(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		fmt.Fprintf(w, `{"access_token":"%s|%s|%s|%s"}`, id, secret, r.PostFormValue("scope"), r.PostFormValue("audience"))
	}))
	defer server.Close()
	ca := write(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	credentials := strimziClient + fmt.Sprintf(`oauth.token.endpoint.uri=%q oauth.ssl.truststore.location=%q oauth.ssl.truststore.type="PEM" `+
		`oauth.scope="a b" oauth.audience="kafka" oauth.sasl.extension.pool="p1" oauth.username.claim="name";`, server.URL, filepath.ToSlash(ca))
	const issued = "Bearer shop|s3cr+t|a b|kafka\x01pool=p1"
	for options, want := range map[string]string{
		credentials:                   issued,
		`oauth.access.token="given";`: "Bearer given",
		fmt.Sprintf("oauth.access.token.location=%q;", filepath.ToSlash(write(t, "saved\r\n"))): "Bearer saved",
	} {
		if got := commandMessage(t, strimziHead+options); !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", options, got, want)
		}
	}
	text, fileErr := (&clientconfig.File{Path: write(t, strimziHead+credentials)}).Inline(t.Context())
	in, err := clientconfig.ParseInline(text)
	if err != nil {
		t.Fatal(fileErr, err)
	}
	if got := firstMessage(t.Context(), in); !strings.Contains(got, issued) {
		t.Errorf("a mirror sends %q", got)
	}
}

// An older release must be able to run the mirror after a rollback.
func TestStrimziOptionsAreStoredUnderKafkasNames(t *testing.T) {
	stored := clientconfig.ForStorage(strimziHead + strimziEndpoint + strimziClient + ";")
	if _, err := clientconfig.ParseInline(stored); err != nil || strings.Contains(stored, "oauth.") || clientconfig.ForStorage(stored) != stored {
		t.Errorf("%q, %v", stored, err)
	}
}

func TestOAuthErrorsNameTheCause(t *testing.T) {
	java := oauthHead + "https://id.test/token" + oauthCredentials
	for text, want := range map[string]string{
		strings.Replace(java, "sasl.mechanism", "#", 1):                      "sasl.mechanism is missing",
		strings.Replace(strimziHead+strimziClient, "sasl.mechanism", "#", 1): "sasl.mechanism is missing",
		strings.Replace(java, "=OAUTHBEARER", "=oauthbearer", 1):             "want PLAIN, SCRAM",
		strimziHead + ";":             "lacks oauth.token.endpoint.uri",
		strimziHead + strimziEndpoint: "lacks oauth.client.id",
		strimziHead + strimziClient + `oauth.token.endpoint.uri="id.test"`:                    "oauth.token.endpoint.uri: want https",
		strimziHead + strimziEndpoint + strimziClient + `oauth.refresh.token="s3cr"`:          "oauth.refresh.token",
		strimziHead + strimziEndpoint + strimziClient + `oauth.password.grant.username="ada"`: "oauth.password.grant.username",
	} {
		_, command := (&clientconfig.File{Path: write(t, text)}).Options(t.Context())
		_, mirror := clientconfig.ParseInline(text)
		for _, err := range []error{command, mirror} {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cr") {
				t.Errorf("%q: %v, want %q", text, err, want)
			}
		}
	}
}

func TestStrimziOptionsReadNothingOfABroker(t *testing.T) {
	file := filepath.ToSlash(write(t, "private"))
	for option, want := range map[string]string{
		fmt.Sprintf("oauth.access.token.location=%q", file):   "cannot use a token file",
		fmt.Sprintf("oauth.ssl.truststore.location=%q", file): "does not read files",
		`oauth.scope="${env:S}"`:                              "config providers",
	} {
		if _, err := clientconfig.ParseInline(strimziHead + strimziEndpoint + strimziClient + option); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", option, err, want)
		}
	}
}
