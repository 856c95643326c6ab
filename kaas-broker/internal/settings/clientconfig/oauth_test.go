package clientconfig_test

import (
	"context"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
)

const (
	oauthHead        = "bootstrap.servers=old:9092\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url="
	oauthCredentials = "\nsasl.jaas.config=x required clientId=shop clientSecret=\"s3cr+t\" scope=\"a b\" extension_pool=p1"
)

// firstMessage returns what a client sends to the broker, or its error.
func firstMessage(ctx context.Context, in clientconfig.Inline) string {
	_, message, err := in.SASL.Authenticate(ctx, "")
	if err != nil {
		return err.Error()
	}
	return string(message)
}

// withTokenEndpoint runs a test in virtual time, with an endpoint on a network in memory.
func withTokenEndpoint(t *testing.T, endpoint http.HandlerFunc, test func(t *testing.T, in clientconfig.Inline)) {
	synctest.Test(t, func(t *testing.T) {
		host := memnet.New().Host("192.0.2.1")
		listener, _ := host.Listen(t.Context(), "192.0.2.1:80")
		server := &http.Server{Handler: endpoint}
		go server.Serve(listener)
		defer time.Sleep(time.Minute) // lets abandoned requests end
		defer server.Close()
		in, err := clientconfig.ParseInlineWith(oauthHead+"http://192.0.2.1/token?key=s3cr"+oauthCredentials, host.Dial)
		if err != nil {
			t.Fatal(err)
		}
		test(t, in)
	})
}

func TestOAuthPropertiesOfJava(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		fmt.Fprintf(w, `{"access_token":"%s|%s|%s|%s"}`, r.PostFormValue("grant_type"), id, secret, r.PostFormValue("scope"))
	}))
	defer server.Close()
	ca := write(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	trust := ` ssl.truststore.type=PEM ssl.truststore.location="` + filepath.ToSlash(ca) + "\";\n"
	for name, test := range map[string]struct{ more, want string }{
		"JAAS options": {trust, "Bearer client_credentials|shop|s3cr+t|a b\x01pool=p1"},
		"URL encoding": {trust + "sasl.oauthbearer.header.urlencode=true", "|shop|s3cr%2Bt|"},
		"properties win": {trust + "config.providers=env\r\nsasl.oauthbearer.client.credentials.client.id=app \r\n" +
			"sasl.oauthbearer.client.credentials.client.secret=${env:S}\r\nsasl.oauthbearer.scope=c\r\nsasl.login.read.timeout.ms=1", "|app|a${b}|c\x01"},
		"unknown CA": {";", "is not trusted"},
	} {
		file := clientconfig.File{Path: write(t, oauthHead+server.URL+oauthCredentials+test.more), Environ: []string{"S=a${b}"}}
		text, fileErr := file.Inline(t.Context())
		in, err := clientconfig.ParseInline(text)
		if err != nil {
			t.Fatalf("%s: %v, %v", name, fileErr, err)
		}
		if got := firstMessage(t.Context(), in); !strings.Contains(got, test.want) {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

func TestInlineOAuthRefuses(t *testing.T) {
	const valid = "https://id.test/token" + oauthCredentials
	for properties, want := range map[string]string{
		"file:///s3cr" + oauthCredentials:                "cannot use a token file",
		"https://ada:s3cr@id.test/" + oauthCredentials:   "without a user",
		"https://id.test/token":                          "clientId and clientSecret",
		valid + ` ssl.truststore.location="/s3cr";`:      "does not read files",
		valid + ` ssl.keystore.location="/s3cr";`:        "does not read files",
		valid + "\nsasl.oauthbearer.assertion.file=s3cr": "only with client credentials",
		valid + "\nsasl.login.callback.handler.class=My": "runs no Java class",
		valid + "\nsasl.oauthbearer.header.urlencode=1":  "true or false",
	} {
		_, err := clientconfig.ParseInline(oauthHead + properties)
		if !errors.Is(err, clientconfig.ErrRefused) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cr") {
			t.Errorf("%q: %v, want %q", properties, err, want)
		}
	}
}

func TestTokenIsRenewedBeforeItExpires(t *testing.T) {
	for _, isJWT := range []bool{false, true} {
		var requests atomic.Int32
		withTokenEndpoint(t, func(w http.ResponseWriter, _ *http.Request) {
			claims := base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, time.Now().Unix()+100))
			switch n := requests.Add(1); {
			case n == 3 || n == 4:
				w.WriteHeader(http.StatusServiceUnavailable)
			case isJWT:
				fmt.Fprintf(w, `{"access_token":"token%d.%s.x","expires_in":3600}`, n, claims)
			default:
				fmt.Fprintf(w, `{"access_token":"token%d","expires_in":100}`, n)
			}
		}, func(t *testing.T, in clientconfig.Inline) {
			began := time.Now()
			for _, step := range []struct {
				second int
				want   string
			}{{0, "token1"}, {79, "token1"}, {80, "token2"}, {160, "token2"}, {179, "status 503"}, {179, "status 503"}, {181, "token5"}} {
				time.Sleep(time.Until(began.Add(time.Duration(step.second) * time.Second)))
				if got := firstMessage(t.Context(), in); !strings.Contains(got, step.want) {
					t.Errorf("JWT %t, second %d: %q, want %q", isJWT, step.second, got, step.want)
				}
			}
		})
	}
}

func TestTokenErrorsQuoteNothing(t *testing.T) {
	for _, test := range []struct {
		status     int
		body, want string
	}{
		{401, `{"error":"invalid_client","error_description":"s3cr+t"}`, "from 192.0.2.1: it answered with HTTP status 401 and invalid_client; check the client id"},
		{400, `{"error":"s3cr+t"}`, "status 400; check"},
		{500, "s3cr+t", "status 500"},
		{307, "", "status 307"},
		{200, "<html>s3cr+t", "no valid response"},
		{200, `{"access_token":"` + strings.Repeat("s3cr", 1<<19) + `"}`, "no valid response"},
		{0, "", "did not answer within"},
	} {
		withTokenEndpoint(t, func(w http.ResponseWriter, _ *http.Request) {
			if test.status == 0 {
				time.Sleep(time.Minute)
				return
			}
			w.Header().Set("Location", "/s3cr")
			w.WriteHeader(test.status)
			fmt.Fprint(w, test.body)
		}, func(t *testing.T, in clientconfig.Inline) {
			if got := firstMessage(t.Context(), in); !strings.Contains(got, test.want) || strings.Contains(got, "s3cr") {
				t.Errorf("%.200q, want %q", got, test.want)
			}
		})
	}
}
