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
	certificate := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	ca := write(t, certificate)
	credentials := strimziClient + fmt.Sprintf(`oauth.token.endpoint.uri=%q oauth.ssl.truststore.location=%q oauth.ssl.truststore.type="PEM" `+
		`oauth.scope="a b" oauth.audience="kafka" oauth.sasl.extension.pool="p1" oauth.username.claim="name";`, server.URL, filepath.ToSlash(ca))
	inlineCA := `oauth.ssl.truststore.certificates="` + strings.ReplaceAll(certificate, "\n", `\\n`) + `" ` +
		strings.Replace(credentials, filepath.ToSlash(ca), "absent.pem", 1)
	const issued = "Bearer shop|s3cr%2Bt|a b|kafka\x01pool=p1"
	for options, want := range map[string]string{
		credentials:                   issued,
		inlineCA:                      issued,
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

func TestOAuthErrorsNameTheCause(t *testing.T) {
	java := oauthHead + "https://id.test/token" + oauthCredentials
	for text, want := range map[string]string{
		strings.Replace(java, "sasl.mechanism", "#", 1):                      "sasl.mechanism is missing",
		strings.Replace(strimziHead+strimziClient, "sasl.mechanism", "#", 1): "sasl.mechanism is missing",
		strings.Replace(java, "=OAUTHBEARER", "=oauthbearer", 1):             "want PLAIN, SCRAM",
		strimziHead + ";":             "lacks oauth.token.endpoint.uri",
		strimziHead + strimziEndpoint: "lacks oauth.client.id",
		strimziHead + strimziClient + `oauth.token.endpoint.uri="id.test"`:                              "oauth.token.endpoint.uri: want https",
		strimziHead + strimziEndpoint + `oauth.client.id="shop" oauth.client.assertion.location="s3cr"`: "oauth.client.assertion",
		strimziHead + strimziEndpoint + strimziClient + `oauth.include.accept.header="s3cr"`:            "oauth.include.accept.header: want true or false",
		strimziHead + strimziEndpoint + strimziClient + `oauth.refresh.token="s3cr"`:                    "oauth.refresh.token",
		strimziHead + strimziEndpoint + strimziClient + `oauth.password.grant.username="ada"`:           "oauth.password.grant.username",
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

// The expected requests are those of Strimzi's OAuthAuthenticator.
func TestTokenRequestOfAStrimziFile(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		fmt.Fprintf(w, `{"access_token":"%s|%s|%s|%s|"}`, id, secret, r.PostFormValue("grant_type"), r.Header.Get("Accept"))
	}))
	defer server.Close()
	head := strimziHead + fmt.Sprintf("oauth.token.endpoint.uri=%q ", server.URL)
	for name, test := range map[string]struct{ rest, want string }{
		"encoded credentials": {
			`oauth.client.id="a:b" oauth.client.secret="+%/ *~é";`, "a%3Ab|%2B%25%2F+*%7E%C3%A9|client_credentials|application/json|",
		},
		"grant type":           {strimziClient + `oauth.client.credentials.grant.type="urn:own";`, "|urn:own|"},
		"no Accept header":     {strimziClient + `oauth.include.accept.header="No";`, "|client_credentials||"},
		"secret and assertion": {strimziClient + `oauth.client.assertion="unused";`, "shop|s3cr%2Bt|"},
		"Kafka's client id":    {strimziClient + ";\nsasl.oauthbearer.client.credentials.client.id=other", "Bearer shop|"},
		"encoding turned off":  {strimziClient + ";\nsasl.oauthbearer.header.urlencode=false", "shop|s3cr+t|"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := commandMessage(t, head+test.rest); !strings.Contains(got, test.want) {
				t.Errorf("a command sends %q, want %q", got, test.want)
			}
			in, err := clientconfig.ParseInline(head + test.rest)
			if err != nil {
				t.Fatal(err)
			}
			if got := firstMessage(t.Context(), in); !strings.Contains(got, test.want) {
				t.Errorf("a mirror sends %q, want %q", got, test.want)
			}
		})
	}
}
