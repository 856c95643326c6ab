package brokertest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"slices"
	"time"
)

// TLS makes clients connect with TLS: the protocol is SSL, or SASL_SSL with [Authentication]. The
// certificate is a new self-signed one for 127.0.0.1 and localhost; see [Broker.TLSConfig]. The broker
// also opens a plaintext port on 127.0.0.1, for this package's own requests.
func TLS() Option {
	return func(s *settings) { s.tls = true }
}

// TLSConfig returns a new client configuration that trusts the broker. It is nil without the option [TLS].
func (b *Broker) TLSConfig() *tls.Config {
	if !b.settings.tls {
		return nil
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(b.settings.certificate)
	return &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
}

// CACertificate returns the certificate to trust in PEM format, for clients that take no tls.Config.
// It is nil without the option [TLS].
func (b *Broker) CACertificate() []byte { return slices.Clone(b.settings.certificate) }

// TLSConfig is [Broker.TLSConfig] for the whole cluster.
func (c *Cluster) TLSConfig() *tls.Config { return c.brokers[0].TLSConfig() }

// CACertificate is [Broker.CACertificate] for the whole cluster.
func (c *Cluster) CACertificate() []byte { return c.brokers[0].CACertificate() }

// selfSigned returns a certificate and its key in PEM format.
func selfSigned() (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: "brokertest"},
		DNSNames:    []string{"localhost"},
		IPAddresses: []net.IP{net.ParseIP(host)},
		NotBefore:   time.Now().Add(-time.Hour),
		NotAfter:    time.Now().AddDate(1, 0, 0),
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		IsCA:        true, BasicConstraintsValid: true,
	}
	if certificate, err = x509.CreateCertificate(rand.Reader, template, template, private.Public(), private); err != nil {
		return nil, nil, err
	}
	if key, err = x509.MarshalPKCS8PrivateKey(private); err != nil {
		return nil, nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), nil
}
