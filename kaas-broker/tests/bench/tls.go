package main

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/launch"
)

const tlsSuffix = "-tls"

// clientListener is how a workload's clients connect. The zero value is the plaintext listener.
type clientListener struct {
	suffix  string // of its topics
	options []kgo.Opt
}

// overTLS is a workload whose producers and consumers use the TLS listeners.
func overTLS(plain workload) workload {
	run := func(ctx context.Context, b *testbed, m *measurement) error {
		b.closeTraffic()
		b.listener = b.tls.client
		defer func() { b.listener = clientListener{} }()
		return plain.run(ctx, b, m)
	}
	return workload{name: plain.name + tlsSuffix, title: "`" + plain.name + "` with TLS between clients and brokers", run: run}
}

// tlsListeners are a second listener of each broker. They share a self-signed certificate.
type tlsListeners struct {
	addresses []string // that of node n at n-1
	settings  []string // for kaas and Apache Kafka alike
	client    clientListener
}

func newTLSListeners(dir string, addresses []string) (*tlsListeners, error) {
	keyStore, err := selfSignedPEM()
	if err != nil {
		return nil, err
	}
	path, err := filepath.Abs(filepath.Join(dir, "keystore.pem"))
	if err := errors.Join(err, os.MkdirAll(dir, 0o750), os.WriteFile(path, keyStore, 0o600)); err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	config.RootCAs.AppendCertsFromPEM(keyStore)
	return &tlsListeners{
		addresses: addresses,
		settings:  []string{"ssl.keystore.type=PEM", "ssl.keystore.location=" + path},
		client:    clientListener{tlsSuffix, []kgo.Opt{kgo.SeedBrokers(addresses...), kgo.DialTLSConfig(config)}},
	}, nil
}

// kafkaProperties keep replication on the plaintext listener, which favors Apache Kafka.
func (t *tlsListeners) kafkaProperties(node int, plaintext string) []string {
	listeners := "PLAINTEXT://" + plaintext + ",SSL://" + t.addresses[node-1]
	return slices.Concat(t.settings, []string{
		"listeners=" + listeners + ",CONTROLLER://" + launch.Shift(plaintext, launch.ControllerOffset),
		"advertised.listeners=" + listeners,
	})
}

// selfSignedPEM returns a private key and its certificate for the loopback address.
func selfSignedPEM() ([]byte, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048) // cert-manager's default
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "bench"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	return slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
	), err
}
