package trust

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"
)

// Certificates are valid for a month before and after they are issued, and are renewed each day.
// Any holder of the key can issue one, so expiry protects little, and a wrong clock must not cut a
// broker off from the others.
const (
	validity     = 30 * 24 * time.Hour
	renewalAfter = 24 * time.Hour
)

// Certificates are for two names: <node id>.broker.kaas, and one that all brokers have.
const (
	nameSuffix = ".broker.kaas"
	anyName    = "any" + nameSuffix
)

func nodeName(node int32) string {
	if node == Anyone {
		return anyName
	}
	return strconv.Itoa(int(node)) + nameSuffix
}

// authority signs certificates. Every broker derives the same one from a key and the cluster id.
type authority struct {
	certificate *x509.Certificate
	private     ed25519.PrivateKey
}

func newAuthority(k key, clusterID string) (authority, error) {
	seed, err := hkdf.Key(sha256.New, k.Secret, nil, "kaas peer authority "+clusterID, ed25519.SeedSize)
	if err != nil {
		return authority{}, fmt.Errorf("derive the peers' authority: %w", err)
	}
	private := ed25519.NewKeyFromSeed(seed)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(int64(k.epoch) + 1),
		// The number distinguishes authorities in logs, and in lookups by subject name.
		Subject:               pkix.Name{Organization: []string{"kaas " + clusterID}, CommonName: "peers " + strconv.Itoa(int(k.epoch))},
		NotBefore:             time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC),
		NotAfter:              time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280, 4.1.2.5: no end
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign,
	}
	certificate, err := sign(template, template, private.Public(), private)
	if err != nil {
		return authority{}, err
	}
	return authority{certificate: certificate, private: private}, nil
}

// issue makes a certificate for a broker, with a new key that is only in memory. It is a P-256 key
// because curl on macOS knows no Ed25519.
func (a authority) issue(node int32, now time.Time) (*tls.Certificate, error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make a key: %w", err)
	}
	const serialBytes = 16
	serial := make([]byte, serialBytes)
	_, _ = rand.Read(serial) // never fails
	template := &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(serial),
		Subject:      pkix.Name{Organization: a.certificate.Subject.Organization, CommonName: nodeName(node)},
		DNSNames:     []string{nodeName(node), anyName},
		NotBefore:    now.Add(-validity),
		NotAfter:     now.Add(validity),
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	certificate, err := sign(template, a.certificate, private.Public(), a.private)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{certificate.Raw}, PrivateKey: private, Leaf: certificate}, nil
}

func sign(template, parent *x509.Certificate, public any, private ed25519.PrivateKey) (*x509.Certificate, error) {
	raw, err := x509.CreateCertificate(nil, template, parent, public, private)
	if err != nil {
		return nil, fmt.Errorf("sign a certificate: %w", err)
	}
	certificate, err := x509.ParseCertificate(raw)
	if err != nil {
		return nil, fmt.Errorf("read the signed certificate: %w", err)
	}
	return certificate, nil
}

// Peer returns the node id that the other end of a connection has proved; false if it has proved
// none.
func Peer(state *tls.ConnectionState) (node int32, proved bool) {
	if state == nil || len(state.VerifiedChains) == 0 || len(state.PeerCertificates[0].DNSNames) == 0 {
		return 0, false
	}
	digits, found := strings.CutSuffix(state.PeerCertificates[0].DNSNames[0], nameSuffix)
	id, err := strconv.ParseInt(digits, 10, 32)
	return int32(id), found && err == nil && id >= 0
}
