package clientconfig

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/jaas"
)

// Inline reads the file, and returns its bootstrap servers and security settings as a text for
// ParseInline: with config providers resolved, and with stores as unencrypted PEM. KAAS_CLIENT_
// variables do not apply, because they hold the credentials for another cluster.
func (f *File) Inline(ctx context.Context) (string, error) {
	text, err := userfile.Await(ctx, f.inline)
	if err != nil {
		return "", f.refused(err)
	}
	return text, nil
}

func (f *File) inline() (string, error) {
	s, err := f.parse()
	if err != nil {
		return "", err
	}
	if s, err = s.resolve(f.Environ, aboutConnection); err != nil {
		return "", err
	}
	if err := cmp.Or(s.joinCredentials(), s.readKeyFiles(), s.translateStrimzi(), s.embedStores()); err != nil {
		return "", err
	}
	if err := s.embedJAAS(); err != nil {
		return "", fmt.Errorf("%s: %w", keyJAAS, err)
	}
	maps.DeleteFunc(s, s.isInert)
	text := Format(s)
	_, err = parseInline(text, nil)
	return text, err
}

func (s settings) embedStores() error {
	for _, embed := range []func() error{s.embedTrustStore, s.embedKeyStore} {
		if err := embed(); err != nil {
			return err
		}
	}
	delete(s, "ssl.key.password")
	for _, name := range []string{"location", "password", "type"} {
		delete(s, "ssl.keystore."+name)
		delete(s, "ssl.truststore."+name)
	}
	return nil
}

// embedTrustStore keeps only the certificates: the file may hold private keys too.
func (s settings) embedTrustStore() error {
	data, source, err := s.store("ssl.truststore", "certificates")
	if source == "" {
		return err
	}
	var trusted []*x509.Certificate
	if err == nil {
		trusted, err = s.passwords().Trusted(data)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", source, err)
	}
	blocks := make([][]byte, len(trusted))
	for i, certificate := range trusted {
		blocks[i] = certificate.Raw
	}
	s[keyTrusted] = encodePEM("CERTIFICATE", blocks...)
	delete(s, "ssl.truststore.location") // it may be a pipe, which can be read only once
	return nil
}

func (s settings) embedKeyStore() error {
	encryption, err := s.encryption()
	if err != nil || len(encryption.Certificates) == 0 {
		return err
	}
	pair := encryption.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	s[keyChain], s[keyPrivate] = encodePEM("CERTIFICATE", pair.Certificate...), encodePEM("PRIVATE KEY", key)
	return err
}

// embedJAAS escapes a password or client secret that looks like the reference of a config provider,
// and embeds the stores for a token endpoint.
func (s settings) embedJAAS() error {
	usesOAuth := s[keyMechanism] == mechanismOAuth
	if !usesOAuth && !strings.Contains(s[keyJAAS], "${") {
		return nil
	}
	options, err := jaas.ClientOptions(s[keyJAAS])
	if err == nil && usesOAuth {
		options["clientSecret"] = cmp.Or(s[keyClientSecret], options["clientSecret"]) // only JAAS has an escape
		delete(s, keyClientSecret)
		err = settings(options).embedStores()
	}
	if err != nil {
		return err
	}
	s[keyJAAS] = formatJAAS(options)
	return nil
}

func formatJAAS(options map[string]string) string {
	var quoted []string
	for _, name := range slices.Sorted(maps.Keys(options)) {
		quoted = append(quoted, name+"="+jaas.Quote(options[name]))
	}
	return strings.Join(quoted, " ") + ";"
}

func encodePEM(kind string, blocks ...[]byte) string {
	var text strings.Builder
	for _, der := range blocks {
		text.Write(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	return text.String()
}
