package pki

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

const (
	// The defaults are Strimzi's.
	defaultValidity = 365 * Day
	defaultRenewal  = 30 * Day
	// backdate makes a new certificate valid on machines whose clock is behind.
	backdate = time.Hour
)

// Request describes a certificate.
type Request struct {
	CommonName string
	// Hosts are DNS names and IP addresses, in any order.
	Hosts []string
	// Usage is x509.ExtKeyUsageServerAuth or x509.ExtKeyUsageClientAuth.
	Usage x509.ExtKeyUsage
	// Validity is how long the certificate lasts; zero means 365 days. Renewal is how long before
	// its end it is replaced; zero means 30 days.
	Validity, Renewal time.Duration
	// EndWithCA limits the certificate to the lifetime of a provided CA, so that whatever monitors
	// its expiry also covers the CA's. It is then replaced when the CA is renewed.
	EndWithCA bool
}

// Pair is a certificate, followed by any intermediate CAs, and its key (PKCS #8), all in PEM.
type Pair struct{ Certificate, Key []byte }

// Parse decodes a pair and checks that its halves belong together.
func (p Pair) Parse() (*x509.Certificate, crypto.Signer, error) {
	parsed, err := userfile.KeyPair(p.Certificate, p.Key)
	if err != nil {
		return nil, nil, err
	}
	key, ok := parsed.PrivateKey.(crypto.Signer)
	if !ok {
		return nil, nil, errors.New("the key cannot sign")
	}
	return parsed.Leaf, key, nil
}

// Verify checks the pair's certificate as a peer that trusts these CAs does.
func (p Pair) Verify(trusted []byte, usage x509.ExtKeyUsage) error {
	chain, err := userfile.Certificates(p.Certificate)
	if err != nil {
		return err
	}
	options := x509.VerifyOptions{Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{usage}}
	if options.Roots, err = userfile.CertPool(trusted); err != nil {
		return err
	}
	for _, intermediate := range chain[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	_, err = chain[0].Verify(options)
	return err
}

// Issue returns present if it meets the request, is still trusted and is not due. Otherwise it
// returns a new certificate with a new key. Call it again at renewAt. The error wraps ErrUnusable if
// the CA's constraints exclude the request.
func (ca *CA) Issue(present Pair, r Request) (pair Pair, renewAt time.Time, err error) {
	r.Validity, r.Renewal = cmp.Or(r.Validity, defaultValidity), cmp.Or(r.Renewal, defaultRenewal)
	if r.Renewal >= r.Validity { // every call would issue another one
		return Pair{}, time.Time{}, errors.New("the renewal period must be shorter than the validity")
	}
	template := r.template()
	if old, _, err := present.Parse(); err == nil && sameNames(old, template) && ca.isNamedBy(old) && ca.verify(present, r.Usage) == nil {
		end, due := ca.term(r, old.NotBefore.Add(backdate))
		if old.NotAfter.Equal(end) && time.Now().Before(due) {
			if ca.provided { // an intermediate CA may have been renewed with its key
				present.Certificate = append(encodeCertificates(old), ca.chain...)
			}
			return present, due, nil
		}
	}
	key, err := newKey()
	if err != nil {
		return Pair{}, time.Time{}, err
	}
	now := time.Now().Truncate(time.Second)
	end, renewAt := ca.term(r, now)
	if pair, err = ca.sign(template, key, now, end); err != nil {
		return Pair{}, time.Time{}, err
	}
	if err := ca.verify(pair, r.Usage); err != nil {
		return Pair{}, time.Time{}, fmt.Errorf("%w for %s: %w", ErrUnusable, r.CommonName, err)
	}
	return pair, renewAt, nil
}

// term returns when a certificate that was issued at a given time expires, and when it is due.
func (ca *CA) term(r Request, issued time.Time) (end, due time.Time) {
	end = issued.Add(r.Validity)
	if r.EndWithCA && ca.provided && !end.Before(ca.expiry) {
		return ca.expiry, ca.expiry // a replacement would last no longer
	}
	return end, end.Add(-r.Renewal)
}

func (r Request) template() *x509.Certificate {
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: r.CommonName},
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{r.Usage},
		BasicConstraintsValid: true,
	}
	for _, host := range slices.Compact(slices.Sorted(slices.Values(r.Hosts))) {
		if address := net.ParseIP(host); address != nil {
			template.IPAddresses = append(template.IPAddresses, address)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return template
}

func sameNames(a, b *x509.Certificate) bool {
	return a.Subject.CommonName == b.Subject.CommonName && slices.Equal(a.DNSNames, b.DNSNames) &&
		slices.EqualFunc(a.IPAddresses, b.IPAddresses, net.IP.Equal)
}

// isNamedBy is false after a provided CA was renewed with another key identifier. Go accepts such a
// certificate, but OpenSSL does not find its issuer.
func (ca *CA) isNamedBy(issued *x509.Certificate) bool {
	return !ca.provided || len(issued.AuthorityKeyId) == 0 || bytes.Equal(issued.AuthorityKeyId, ca.certificate.SubjectKeyId)
}

// verify accepts the certificates of a generated CA's predecessors. A provided CA replaces them at
// once, because its administrator's clients may trust no other.
func (ca *CA) verify(pair Pair, usage x509.ExtKeyUsage) error {
	if ca.provided {
		return pair.Verify(encodeCertificates(ca.certificate), usage)
	}
	return pair.Verify(ca.Bundle, usage)
}

// sign sets the dates of template, and certifies key with it.
func (ca *CA) sign(template *x509.Certificate, key crypto.Signer, issued, end time.Time) (Pair, error) {
	template.NotBefore, template.NotAfter = issued.Add(-backdate), end
	certificate, err := x509.CreateCertificate(rand.Reader, template, ca.certificate, key.Public(), ca.key)
	if err != nil {
		return Pair{}, fmt.Errorf("sign a certificate: %w", err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Pair{}, fmt.Errorf("encode a key: %w", err)
	}
	return Pair{
		Certificate: append(encodeCertificate(certificate), ca.chain...),
		Key:         pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
	}, nil
}

// newKey takes P-256, because a thousand RSA keys cost minutes of processor time.
func newKey() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

func encodeCertificates(certificates ...*x509.Certificate) (text []byte) {
	for _, c := range certificates {
		text = append(text, encodeCertificate(c.Raw)...)
	}
	return text
}

func encodeCertificate(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
