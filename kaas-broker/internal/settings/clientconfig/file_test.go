package clientconfig_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

func TestLoadRefuses(t *testing.T) {
	for name, test := range map[string]struct{ properties, want string }{
		"protocol":        {"security.protocol=TLS", "security.protocol=TLS: want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"},
		"type of store":   {"security.protocol=SSL\nssl.truststore.type=PKCS11\nssl.truststore.location=a", "ssl.truststore.type: type PKCS11 is not supported"},
		"endless store":   {"security.protocol=SSL\nssl.truststore.location=/dev/zero", "larger than the limit of 4 MiB"},
		"old TLS":         {"security.protocol=SSL\nssl.enabled.protocols=TLSv1.1", "must both allow"},
		"cipher suites":   {"security.protocol=SSL\nssl.cipher.suites=TLS_DHE_RSA_WITH_AES_256_GCM_SHA384", "no suite that kaas supports"},
		"no password":     {"security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=x required username=a;", "has no password"},
		"unresolved":      {"security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=x required username=a password=\"${env:P}\";", "add env to config.providers"},
		"missing store":   {"security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=/no/such.pem", "ssl.truststore.location: open /no/such.pem"},
		"empty store":     {"security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=" + os.DevNull, "no certificate"},
		"empty key store": {"security.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.location=" + os.DevNull, "ssl.keystore.location: there is no private key"},
		"no login":        {"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN", `username="NAME"`},
		"mechanism":       {"security.protocol=SASL_SSL\nsasl.mechanism=GSSAPI\nsasl.jaas.config=x required username=\"a\" password=\"b\";", "sasl.mechanism=GSSAPI: want PLAIN"},
		"no mechanism":    {"security.protocol=SASL_SSL\nsasl.jaas.config=x required username=\"a\";", "sasl.mechanism is missing: want PLAIN"},
		"no token":        {"security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=https://issuer", "clientId and clientSecret"},
	} {
		t.Run(name, func(t *testing.T) {
			file := write(t, test.properties)
			_, err := (&clientconfig.File{Path: file}).Options(t.Context())
			if !errors.Is(err, clientconfig.ErrRefused) || !strings.Contains(err.Error(), file+": ") || !strings.Contains(err.Error(), test.want) {
				t.Errorf("it says %v, want %q", err, test.want)
			}
		})
	}
}

// What is written for a user is read back as it was, and trusts the same CA.
func TestForUser(t *testing.T) {
	ca, err := os.ReadFile("../../base/keystore/testdata/ca.pem")
	if err != nil {
		t.Fatal(err)
	}
	const user, password = "o\"b\\c\nssl.key.password=x\x1b", "pässword 𝄞 ${env:HOME}"
	for name, test := range map[string]struct{ trust, copied string }{
		"inline":   {"ssl.truststore.type=PEM\nssl.truststore.certificates=" + strings.ReplaceAll(string(ca), "\n", " \\\n  ") + "\n", "BEGIN CERTIFICATE"},
		"store":    {"ssl.truststore.location=../../base/keystore/testdata/trust.p12 \nssl.truststore.password=trustpass\n", "trustpass"},
		"provider": {"config.providers=env\nssl.truststore.location=../../base/keystore/testdata/trust.p12\nssl.truststore.password=${env:P}\n", "${env:P}"},
	} {
		t.Run(name, func(t *testing.T) {
			environ := []string{"P=trustpass"}
			administrator := &clientconfig.File{Path: write(t, "security.protocol=SSL\nsasl.mechanism=PLAIN\n"+test.trust), Environ: environ}
			text, err := clientconfig.Cluster{ClientConfig: administrator}.ForUser(t.Context(), user, password)
			if err != nil || !strings.Contains(text, test.copied) || strings.ContainsFunc(text, func(c rune) bool { return c != '\n' && (c < ' ' || c > '~') }) {
				t.Fatalf("wrote %q, %v", text, err)
			}
			// PLAIN shows the credentials in its first message.
			text = strings.Replace(text, "SCRAM-SHA-512", "PLAIN", 1)
			options, err := (&clientconfig.File{Path: write(t, text), Environ: environ}).Options(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			client, err := kgo.NewClient(append(options, kgo.DisableClientMetrics())...)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			_, first, _ := client.OptValue(kgo.SASL).([]sasl.Mechanism)[0].Authenticate(t.Context(), "")
			if want := "\x00" + user + "\x00" + password; string(first) != want {
				t.Errorf("authenticates with %q, want %q", first, want)
			}
			want := x509.NewCertPool()
			want.AppendCertsFromPEM(ca)
			if !client.OptValue(kgo.DialTLSConfig).(*tls.Config).RootCAs.Equal(want) {
				t.Error("the CA is not trusted")
			}
		})
	}
}

func write(t *testing.T, properties string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(path, []byte(properties), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// What a broker answers to a client without a certificate.
func TestAdvice(t *testing.T) {
	const certificateRequired = 116 // RFC 8446, section 6
	alert := fmt.Errorf("ask: %w", &net.OpError{Op: "remote error", Err: tls.AlertError(certificateRequired)})
	if text := clientconfig.Advice(alert); !strings.Contains(text, "ssl.keystore.location") {
		t.Errorf("the advice is %q", text)
	}
	if text := clientconfig.Advice(&net.OpError{Op: "dial", Err: errors.New("connection refused")}); text != "" {
		t.Errorf("where nobody listens, the advice is %q", text)
	}
}
