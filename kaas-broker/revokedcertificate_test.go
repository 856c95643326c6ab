package broker_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

func TestRevokedCertificateIsRefusedWithoutAnAuthorizer(t *testing.T) {
	const year = 365 * 24 * time.Hour
	store := filepath.Join(t.TempDir(), "ca.pem")
	var ca *tls.Certificate
	playCluster(t, 1, func(f *fixture) {
		ca = issueCertificate(t, "ca", year, nil)
		key, err := x509.MarshalPKCS8PrivateKey(ca.PrivateKey)
		must.Succeed(t, err)
		data := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Leaf.Raw})
		must.Succeed(t, os.WriteFile(store, data, 0o600))
		must.Succeed(t, os.WriteFile(store+".key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600))
		f.flags = []string{"--listeners", "PLAINTEXT://10.1.0.1:9092,SSL://10.1.0.1:9093"}
		f.options.Single = true
		f.overrides = []string{
			"ssl.client.auth=required", "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/",
			"kaas.ssl.certificate.file=" + store, "kaas.ssl.key.file=" + store + ".key", "kaas.ssl.client.ca.file=" + store,
		}
	}, func(f *fixture) {
		t := f.t
		n := f.nodes[0]
		connect := func(name string) net.Conn {
			conn, err := f.Client(1)(t.Context(), "tcp", n.Addr("SSL").String())
			must.Succeed(t, err)
			client := issueCertificate(t, name, year, ca)
			return tls.Client(conn, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{*client}})
		}
		var all []net.Conn
		expect := func(when string, conn net.Conn, open bool) {
			t.Helper()
			all = append(all, conn)
			must.Succeed(t, conn.SetDeadline(time.Now().Add(time.Second)))
			if _, err := conn.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) != open {
				t.Errorf("%s: the read ends with %v", when, err)
			}
		}
		revoke := func(revoked bool) {
			must.Succeed(t, n.term.Load().SetCertificateRevoked(t.Context(), "ada", "CN=ada", revoked))
		}
		ada := connect("ada")
		expect("before", ada, true)
		bob := connect("bob")
		expect("another user before", bob, true)
		revoke(true)
		expect("the open connection", ada, false)
		expect("a new connection", connect("ada"), false)
		expect("another user", bob, true)
		revoke(false)
		expect("accepted again", connect("ada"), true)
		for _, conn := range all {
			conn.Close()
		}
	})
}
