//go:build linux

package sizing

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// cluster is a cluster whose brokers each have a TLS listener, and the load that it gets.
type cluster struct {
	harness.Cluster

	addresses []string // of the TLS listeners
	tls       *tls.Config

	partitions     []topicPartition
	groups         int
	assignedGroups atomic.Int64
}

// startCluster starts a broker for each of the options.
func startCluster(b *testing.B, brokers ...harness.Options) *cluster {
	harness.NeedKaas(b)
	dir := b.TempDir()
	pemFile, roots := writeCertificate(b)
	c := &cluster{tls: &tls.Config{RootCAs: roots, ServerName: "127.0.0.1"}}
	for _, options := range brokers {
		address := harness.FreeAddress(b)
		options.Dir, options.Listeners = dir, []string{"SSL://" + address}
		options.Overrides = map[string]string{
			"kaas.ssl.certificate.file": pemFile, "kaas.ssl.key.file": pemFile,
			"group.initial.rebalance.delay.ms": "0",
		}
		c.Add(b, options)
		c.addresses = append(c.addresses, address)
	}
	c.Settle(b)
	return c
}

func (c *cluster) client(b *testing.B, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.addresses...), kgo.DialTLSConfig(c.tls))...)
	must.Succeed(b, err)
	b.Cleanup(client.Close)
	return client
}

// writeCertificate writes a self-signed certificate for the loopback address, with its key.
func writeCertificate(b *testing.B) (file string, roots *x509.CertPool) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.Succeed(b, err)
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().AddDate(1, 0, 0)}
	template.Subject.CommonName = "broker"
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must.Succeed(b, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	must.Succeed(b, err)
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})
	text = append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
	file, roots = filepath.Join(b.TempDir(), "broker.pem"), x509.NewCertPool()
	must.Succeed(b, os.WriteFile(file, text, 0o600))
	roots.AppendCertsFromPEM(text)
	return file, roots
}
