package broker_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// issueCertificate returns a self-signed certificate if issuer is nil.
func issueCertificate(t *testing.T, name string, lifetime time.Duration, issuer *tls.Certificate) *tls.Certificate {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	must.Succeed(t, err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(lifetime), IsCA: true, BasicConstraintsValid: true,
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: private}
	}
	encoded, err := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, public, issuer.PrivateKey)
	must.Succeed(t, err)
	leaf, err := x509.ParseCertificate(encoded)
	must.Succeed(t, err)
	return &tls.Certificate{Certificate: [][]byte{encoded}, PrivateKey: private, Leaf: leaf}
}

func TestExpiredIntermediateIsReportedWhileItsClientsAreRefused(t *testing.T) {
	const year = 365 * 24 * time.Hour
	dir := t.TempDir()
	var root, intermediate *tls.Certificate
	write := func(name string, key any, all ...*tls.Certificate) string {
		var data []byte
		for _, c := range all {
			data = append(data, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Leaf.Raw})...)
		}
		if key != nil {
			encoded, err := x509.MarshalPKCS8PrivateKey(key)
			must.Succeed(t, err)
			data = append(data, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded})...)
		}
		must.Succeed(t, os.WriteFile(filepath.Join(dir, name), data, 0o600))
		return filepath.Join(dir, name)
	}
	playCluster(t, 1, func(f *fixture) {
		root = issueCertificate(t, "root", year, nil)
		intermediate = issueCertificate(t, "intermediate", time.Minute, root)
		server := issueCertificate(t, "server", year, root)
		own := write("server.pem", server.PrivateKey, server)
		f.flags = []string{"--listeners", "PLAINTEXT://10.1.0.1:9092,SSL://10.1.0.1:9093"}
		f.options.Single, f.overrides = true, []string{
			"ssl.client.auth=required",
			"kaas.ssl.certificate.file=" + own, "kaas.ssl.key.file=" + own, "kaas.ssl.client.ca.file=" + write("ca.pem", nil, root, intermediate),
		}
	}, func(f *fixture) {
		n := f.nodes[0]
		expect := func(when string, client *tls.Certificate, want bool) {
			t.Helper()
			if client != nil {
				conn, err := f.Client(1)(t.Context(), "tcp", n.Addr("SSL").String())
				must.Succeed(t, err)
				_, _ = io.Copy(io.Discard, tls.Client(conn, &tls.Config{
					InsecureSkipVerify:   true,
					GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return client, nil },
				}))
				conn.Close()
			}
			time.Sleep(15 * time.Second)
			problems := n.parts.Observed.Problems.List()
			if slices.ContainsFunc(problems, func(p declare.Problem) bool { return p.Kind == declare.CertificateExpired }) != want {
				t.Errorf("%s: %+v", when, problems)
			}
		}
		time.Sleep(2 * time.Minute)
		client, namesake := issueCertificate(t, "client", year, intermediate), issueCertificate(t, "intermediate", year, nil)
		expect("without clients", nil, false)
		expect("a stranger", issueCertificate(t, "client", year, namesake), false)
		expect("an expired client", issueCertificate(t, "client", -time.Hour, intermediate), false)
		expect("a valid client", client, true)
		time.Sleep(11 * time.Minute)
		expect("long after it", nil, false)
		expect("the client again", client, true)
		write("ca.pem", nil, root)
		time.Sleep(time.Minute)
		expect("without the intermediate", nil, false)

		chain := func(leaf, ca *tls.Certificate) *tls.Certificate {
			return &tls.Certificate{Certificate: [][]byte{leaf.Leaf.Raw, ca.Leaf.Raw}, PrivateKey: leaf.PrivateKey}
		}
		foreign := issueCertificate(t, "intermediate", -time.Hour, issueCertificate(t, "root", year, nil))
		expect("an intermediate of another root", chain(issueCertificate(t, "client", year, foreign), foreign), false)
		expect("a stranger who sends the intermediate", chain(issueCertificate(t, "client", year, namesake), intermediate), false)
		expect("a client that sends its intermediate", chain(client, intermediate), true)
		time.Sleep(11 * time.Minute)
		expect("long after that client", nil, false)
	})
}
