package clientconfig_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

// serveCommonName serves TLS with a certificate that has only a common name.
func serveCommonName(t *testing.T) (properties string) {
	t.Helper()
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "localhost"}, NotAfter: time.Now().Add(time.Hour)}
	der, _ := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.(*tls.Conn).Handshake()
			conn.Close()
		}
	}()
	return clientconfig.Format(map[string]string{
		"bootstrap.servers": listener.Addr().String(), "security.protocol": "SSL",
		"ssl.truststore.certificates": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
	})
}

// handshake returns the agreed cipher suite, or the error with its advice.
func handshake(properties string) string {
	in, err := clientconfig.ParseInline(properties)
	if err != nil {
		return err.Error()
	}
	conn, err := tls.Dial("tcp", in.Servers[0], in.TLS)
	if err != nil {
		return err.Error() + clientconfig.Advice(err)
	}
	defer conn.Close()
	return "agreed " + tls.CipherSuiteName(conn.ConnectionState().CipherSuite)
}

func TestTLSOptionsTakeEffectAlsoWhenStored(t *testing.T) {
	const suites, anyHost = "ssl.cipher.suites=", "ssl.endpoint.identification.algorithm=\n"
	const tls12, dhe = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "TLS_DHE_RSA_WITH_AES_256_GCM_SHA384"
	server := serveCommonName(t)
	for name, test := range map[string]struct{ properties, want string }{
		"common name":     {"", "only a common name"},
		"TLS 1.2":         {anyHost + suites + dhe + ", " + tls12, "agreed " + tls12},
		"TLS 1.3":         {anyHost + suites + "TLS_AES_128_GCM_SHA256,TLS_CHACHA20_POLY1305_SHA256", "agreed"},
		"unlisted suite":  {anyHost + suites + "TLS_AES_256_GCM_SHA384", "leaves out"},
		"no usable suite": {anyHost + suites + dhe, "no suite that kaas supports"},
		"untrusted":       {anyHost + suites + tls12 + "\nssl.truststore.certificates=", "x509"},
		"Java's defaults": {anyHost + suites + "\nssl.keymanager.algorithm=SunX509\nsasl.kerberos.service.name=kafka\nssl.provider=", "agreed"},
		"provider":        {anyHost + "ssl.provider=BCJSSE", "not supported"},
	} {
		stored := strings.Replace(test.properties, suites, "kaas."+suites, 1)
		for _, text := range []string{test.properties, stored} {
			if got := handshake(server + text); !strings.Contains(got, test.want) {
				t.Errorf("%s: %s, want %s", name, got, test.want)
			}
		}
	}
}
