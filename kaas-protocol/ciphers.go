package protocol

import (
	"crypto/rsa"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// restrictCipherSuites applies TLSConfig.CipherSuites to a configuration with one certificate.
func restrictCipherSuites(c *tls.Config, list string) error {
	if list == "" {
		return nil
	}
	all := slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites())
	_, isRSA := c.Certificates[0].Leaf.PublicKey.(*rsa.PublicKey)
	usable := c.MaxVersion != tls.VersionTLS12
	for name := range strings.SplitSeq(list, ",") {
		i := slices.IndexFunc(all, func(s *tls.CipherSuite) bool { return s.Name == strings.TrimSpace(name) })
		if i < 0 || !slices.Contains(all[i].SupportedVersions, tls.VersionTLS12) {
			return fmt.Errorf("%.100q is not a cipher suite of TLS 1.2", name)
		}
		c.CipherSuites = append(c.CipherSuites, all[i].ID)
		usable = usable || isRSA == strings.Contains(name, "_RSA_")
	}
	if !usable {
		return errors.New("no listed cipher suite fits the certificate: an RSA key needs a suite with RSA in its name, and other keys one with ECDSA")
	}
	return nil
}
