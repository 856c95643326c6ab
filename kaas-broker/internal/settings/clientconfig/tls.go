package clientconfig

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/keystore"
)

const keyHostnameCheck = "ssl.endpoint.identification.algorithm"

// encryption trusts the CAs of the trust store, or those of the system, and presents the key store's
// certificate if there is one.
func (s settings) encryption() (*tls.Config, error) {
	encryption := &tls.Config{MinVersion: tls.VersionTLS12}
	stores := s.passwords()
	trusted, source, err := s.store("ssl.truststore", "certificates")
	if err == nil && source != "" {
		encryption.RootCAs, err = stores.CertPool(trusted)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	own, source, err := s.store("ssl.keystore", "certificate.chain", "key")
	if err == nil && source != "" {
		encryption.Certificates = make([]tls.Certificate, 1)
		encryption.Certificates[0], err = stores.KeyPair(own, own)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	if algorithm, set := s[keyHostnameCheck]; set && algorithm == "" {
		skipHostname(encryption)
	}
	return encryption, s.restrict(encryption)
}

// restrict applies the TLS versions and cipher suites.
func (s settings) restrict(c *tls.Config) error {
	versions := cmp.Or(s[keyTLSVersions], "TLSv1.2,TLSv1.3")
	if !strings.Contains(versions, "TLSv1.2") {
		c.MinVersion = tls.VersionTLS13
	}
	// As in Java, ssl.protocol names the highest version.
	c.MaxVersion = map[string]uint16{
		"": tls.VersionTLS13, "SSL": tls.VersionTLS13, "TLS": tls.VersionTLS13, "TLSv1.3": tls.VersionTLS13, "TLSv1.2": tls.VersionTLS12,
	}[s[keyTLSProtocol]]
	if !strings.Contains(versions, "TLSv1.3") {
		c.MaxVersion = min(c.MaxVersion, tls.VersionTLS12)
	}
	if c.MaxVersion < c.MinVersion {
		return fmt.Errorf("%s and %s must both allow TLSv1.2 or TLSv1.3", keyTLSProtocol, keyTLSVersions)
	}
	return restrictCipherSuites(c, s[keyCipherSuites])
}

func (s settings) passwords() keystore.Settings {
	return keystore.Settings{
		KeyStorePassword:   auth.Secret(s["ssl.keystore.password"]),
		KeyPassword:        auth.Secret(s["ssl.key.password"]),
		TrustStorePassword: auth.Secret(s["ssl.truststore.password"]),
	}
}

// store reads a trust store or key store. Without a location it takes the PEM from the properties
// that inline names (KIP-651). source is the key that it came from, empty if there is no store.
func (s settings) store(prefix string, inline ...string) (data []byte, source string, err error) {
	if location := s[prefix+".location"]; location != "" {
		if err := keystore.CheckType(s[prefix+".type"]); err != nil {
			return nil, prefix + ".type", err
		}
		data, err = readStore(location)
		return data, prefix + ".location", err
	}
	for _, name := range inline {
		if key := prefix + "." + name; s[key] != "" {
			data, source = append(data, s[key]+"\n"...), key
		}
	}
	return data, source, nil
}

// skipHostname still verifies the broker's chain, as Java's client does. crypto/tls can only turn
// off both checks.
func skipHostname(encryption *tls.Config) {
	roots := encryption.RootCAs
	encryption.InsecureSkipVerify = true
	encryption.VerifyConnection = func(state tls.ConnectionState) error {
		options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
		for _, certificate := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(certificate)
		}
		_, err := state.PeerCertificates[0].Verify(options)
		return err
	}
}
