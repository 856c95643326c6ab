package clientconfig_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// bothWays reads a file as a command does for its own cluster, and as a broker gets it for a mirror.
func bothWays(t *testing.T, text string, environ ...string) []clientconfig.Inline {
	t.Helper()
	file := &clientconfig.File{Path: write(t, text), Environ: environ}
	var own clientconfig.Inline
	options, err := file.Options(t.Context())
	must.Succeed(t, err)
	own.Servers, err = file.Servers(t.Context())
	must.Succeed(t, err)
	client, err := kgo.NewClient(append(options, kgo.DisableClientMetrics())...)
	must.Succeed(t, err)
	defer client.Close()
	own.TLS, _ = client.OptValue(kgo.DialTLSConfig).(*tls.Config)
	if mechanisms, _ := client.OptValue(kgo.SASL).([]sasl.Mechanism); len(mechanisms) > 0 {
		own.SASL = mechanisms[0]
	}
	inline, err := file.Inline(t.Context())
	must.Succeed(t, err)
	mirror, err := clientconfig.ParseInline(inline)
	must.Succeed(t, err)
	return []clientconfig.Inline{own, mirror}
}

func TestCredentialsOfLibrdkafka(t *testing.T) {
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		fmt.Fprintf(w, `{"access_token":"%s|%s|%s"}`, id, secret, r.PostFormValue("scope"))
	}))
	defer issuer.Close()
	const head = "metadata.broker.list=a, b:9093\nsecurity.protocol=sasl_plaintext\nsession.timeout.ms=45000\n"
	const ada = "sasl.mechanisms=PLAIN\nsasl.username=ada \n"
	for name, test := range map[string]struct{ text, want string }{
		"PLAIN":       {ada + `sasl.password=a"b\u;c/ d`, "\x00ada\x00" + `a"b\u;c/ d`},
		"provider":    {ada + "config.providers=env\nsasl.password=${env:P}", "\x00ada\x00\"${x}"},
		"Java's wins": {ada + "sasl.password=a\nsasl.jaas.config=m required username=bob password=b;", "\x00bob\x00b"},
		"OIDC": {"sasl.mechanisms=OAUTHBEARER\nsasl.oauthbearer.method=oidc\nsasl.oauthbearer.client.id=shop\nsasl.oauthbearer.client.secret=s\n" +
			"sasl.oauthbearer.scope=all\nsasl.oauthbearer.extensions=pool=p1\nsasl.oauthbearer.token.endpoint.url=" + issuer.URL, "Bearer shop|s|all\x01pool=p1"},
	} {
		read := bothWays(t, head+test.text, `P="${x}`)
		if name != "provider" { // as from the Secret of a KafkaMirror
			declared, err := clientconfig.ParseInline(head + test.text)
			must.Succeed(t, err)
			read = append(read, declared)
		}
		for _, in := range read {
			if got := firstMessage(t.Context(), in); !strings.Contains(got, test.want) || !slices.Equal(in.Servers, []string{"a:9092", "b:9093"}) {
				t.Errorf("%s: sends %q to %v", name, got, in.Servers)
			}
		}
	}
	if _, err := clientconfig.ParseInline(head + ada); err == nil || !strings.Contains(err.Error(), "sasl.password") {
		t.Errorf("without a password: %v", err)
	}
}

func TestTLSOfLibrdkafka(t *testing.T) {
	const stores = "../../base/keystore/testdata/"
	ca, err := os.ReadFile(stores + "ca.pem")
	must.Succeed(t, err)
	hashed := t.TempDir()
	must.Succeed(t, os.WriteFile(filepath.Join(hashed, "0123abcd.0"), ca, 0o600))
	const head = "bootstrap.servers=a:9093\nsecurity.protocol=ssl\nssl.endpoint.identification.algorithm=none\nssl.key.password=keypass\n" +
		"ssl.certificate.location=" + stores + "chain.pem\nssl.key.location=" + stores + "key-aes.pem\n"
	for trust, own := range map[string]bool{
		"ssl.ca.location=" + stores + "ca.pem": true, "ssl.ca.location=" + hashed: true, "ssl.ca.location=probe": false,
		"ssl.ca.pem=" + strings.ReplaceAll(string(ca), "\n", `\n`): true,
	} {
		for _, in := range bothWays(t, head+trust) {
			if (in.TLS.RootCAs != nil) != own || len(in.TLS.Certificates) != 1 || in.TLS.VerifyConnection == nil {
				t.Errorf("%.40s: %+v", trust, in.TLS)
			}
		}
	}
	for _, key := range []string{"ssl.ca.location", "ssl.certificate.location", "ssl.key.location"} {
		_, err := clientconfig.ParseInline("bootstrap.servers=a:1\nsecurity.protocol=ssl\n" + key + "=" + stores + "ca.pem")
		if err == nil || !strings.Contains(err.Error(), "does not read files") {
			t.Errorf("a broker takes %s: %v", key, err)
		}
	}
}
