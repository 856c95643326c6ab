package keystore

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/fips140"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

// The keys that errors tell operators to check.
const (
	keyStorePassword   = "ssl.keystore.password"
	keyPassword        = "ssl.key.password"
	trustStorePassword = "ssl.truststore.password"
)

var errNoKey = errors.New("the store has no private key; is it the trust store?")

// Settings are Kafka's ssl.* settings, without the locations of files. They implement
// protocol.TLSDecoder.
type Settings struct {
	KeyStorePassword auth.Secret
	// KeyPassword decrypts the private key; empty means KeyStorePassword.
	KeyPassword        auth.Secret
	TrustStorePassword auth.Secret
	// Chain, Key and CAs are PEM from the configuration itself (KIP-651). Each stands in for its file.
	Chain, Key, CAs auth.Secret
}

// CheckType refuses a value of ssl.keystore.type or ssl.truststore.type that cannot be read.
func CheckType(name string) error {
	if !slices.Contains([]string{"", "JKS", "PKCS12", "PEM"}, strings.ToUpper(name)) {
		return fmt.Errorf("type %.40s is not supported; want PKCS12, JKS or PEM", name)
	}
	return nil
}

// KeyPair decodes a certificate chain and its private key. A key store is passed as both.
func (s Settings) KeyPair(chain, key []byte) (pair tls.Certificate, err error) {
	defer recoverDamage(&err)
	chain, key = orInline(chain, s.Chain), orInline(key, s.Key)
	var private any
	var certificates []*x509.Certificate
	switch formatOf(key) {
	case formatJCEKS:
		err = errJCEKS
	case formatJKS:
		private, certificates, err = s.jksKey(key)
	case formatPKCS12:
		private, certificates, err = s.pkcs12Key(key)
	default:
		return s.pemPair(chain, key)
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	certificates = chainOf(private, certificates)
	if len(certificates) == 0 {
		return tls.Certificate{}, errors.New("the store has no certificate for its private key")
	}
	pair = tls.Certificate{PrivateKey: private, Leaf: certificates[0]}
	for _, certificate := range certificates {
		pair.Certificate = append(pair.Certificate, certificate.Raw)
	}
	return pair, nil
}

// CertPool returns the Trusted certificates of a trust store as a pool.
func (s Settings) CertPool(store []byte) (*x509.CertPool, error) {
	trusted, err := s.Trusted(store)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, certificate := range trusted {
		pool.AddCert(certificate)
	}
	return pool, nil
}

// Trusted decodes a trust store. As in Java, a key entry in it counts with its own certificate, and
// not with the CAs of its chain.
func (s Settings) Trusted(store []byte) (trusted []*x509.Certificate, err error) {
	defer recoverDamage(&err)
	switch store = orInline(store, s.CAs); formatOf(store) {
	case formatJCEKS:
		err = errJCEKS
	case formatJKS:
		trusted, err = s.jksTrusted(store)
	case formatPKCS12:
		trusted, err = s.pkcs12Trusted(store)
	default:
		return userfile.Certificates(store)
	}
	if err != nil {
		return nil, err
	}
	if len(trusted) == 0 {
		return nil, errors.New("the store has no certificate")
	}
	return trusted, nil
}

func orInline(file []byte, inline auth.Secret) []byte {
	if inline != "" {
		return []byte(inline)
	}
	return file
}

// keySecret returns the password of the private key.
func (s Settings) keySecret() auth.Secret {
	return cmp.Or(s.KeyPassword, s.KeyStorePassword)
}

func wrongPassword(password auth.Secret, setting string) error {
	if password == "" {
		return fmt.Errorf("it needs a password; set %s", setting)
	}
	return fmt.Errorf("%s is wrong, or the file is damaged", setting)
}

// recoverDamage turns a panic of a decoding library into an error. Their ciphers panic on a length
// that does not fit, and a damaged file must not end a broker that reloads it.
func recoverDamage(err *error) {
	if cause := recover(); cause != nil && fips140.Enforced() && strings.Contains(fmt.Sprint(cause), "FIPS") {
		*err = fmt.Errorf("the file's format cannot be read with GODEBUG=fips140=only; convert it to PEM: %v", cause)
	} else if cause != nil {
		*err = fmt.Errorf("the file is damaged: %v", cause)
	}
}

// chainOf returns the certificate of a key and then its issuers. PKCS#12 keeps certificates in no
// order, and beside CAs that have nothing to do with the key.
func chainOf(private any, certificates []*x509.Certificate) (chain []*x509.Certificate) {
	signer, ok := private.(crypto.Signer)
	if !ok {
		return nil
	}
	public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	if !ok {
		return nil
	}
	at := slices.IndexFunc(certificates, func(c *x509.Certificate) bool { return public.Equal(c.PublicKey) })
	for at >= 0 {
		last := certificates[at]
		if chain = append(chain, last); bytes.Equal(last.RawIssuer, last.RawSubject) {
			break
		}
		at = slices.IndexFunc(certificates, func(c *x509.Certificate) bool {
			sameKey := len(last.AuthorityKeyId) == 0 || len(c.SubjectKeyId) == 0 || bytes.Equal(last.AuthorityKeyId, c.SubjectKeyId)
			return bytes.Equal(c.RawSubject, last.RawIssuer) && sameKey && !slices.ContainsFunc(chain, c.Equal)
		})
	}
	return chain
}

type format int

const (
	formatPEM format = iota
	formatPKCS12
	formatJKS
	formatJCEKS
)

var errJCEKS = errors.New("JCEKS is not supported; convert the store with keytool -importkeystore -deststoretype PKCS12")

func formatOf(data []byte) format {
	const sequence, longForm = 0x30, 0x80
	switch {
	case bytes.HasPrefix(data, []byte("\xfe\xed\xfe\xed")):
		return formatJKS
	case bytes.HasPrefix(data, []byte("\xce\xce\xce\xce")):
		return formatJCEKS
	case len(data) < 2 || data[0] != sequence:
		return formatPEM
	}
	// A PFX is a sequence that starts with the version 3.
	start := 2
	if data[1] >= longForm {
		start += int(data[1] - longForm)
	}
	if bytes.HasPrefix(data[min(start, len(data)):], []byte("\x02\x01\x03")) {
		return formatPKCS12
	}
	return formatPEM
}
