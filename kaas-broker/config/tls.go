package config

import (
	"cmp"
	"crypto/subtle"
	"crypto/tls"
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/names"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/keystore"
)

// Stores has the secrets that go with the files of a TLS listener.
type Stores struct {
	// KeyStorePassword is ssl.keystore.password.
	KeyStorePassword auth.Secret
	// KeyPassword is ssl.key.password.
	KeyPassword auth.Secret
	// TrustStorePassword is ssl.truststore.password.
	TrustStorePassword auth.Secret
	// Chain, Key and CAs are ssl.keystore.certificate.chain, ssl.keystore.key and
	// ssl.truststore.certificates (KIP-651).
	Chain, Key, CAs auth.Secret
}

// tls finds the certificates of a TLS listener.
func (b *builder) tls(l Listener) *TLS {
	files := &TLS{ClientAuth: b.clientAuth(l)}
	b.keyStore(l.Name, files)
	files.MinVersion, files.MaxVersion = b.versions(l.Name)
	b.cipherSuites(l.Name, files)
	if files.ClientAuth != ClientAuthNone {
		b.trustStore(l.Name, files)
	}
	return files
}

func (b *builder) keyStore(listener string, files *TLS) {
	const location, chain, key = "ssl.keystore.location", "ssl.keystore.certificate.chain", "ssl.keystore.key"
	text := func(key string) string { return b.listenerText(listener, key) }
	switch b.source(listener, []string{keyCertificateFile, keyPrivateKeyFile}, []string{location}, []string{chain, key}) {
	case fromOwnKeys:
		files.CertFile, files.KeyFile = text(keyCertificateFile), text(keyPrivateKeyFile)
	case fromLocation:
		b.checkStoreType(listener, "ssl.keystore.type")
		files.CertFile, files.KeyFile = text(location), text(location)
	case fromInline:
		files.Stores.Chain, files.Stores.Key = auth.Secret(text(chain)), auth.Secret(text(key))
	}
	if (files.CertFile == "" || files.KeyFile == "") && (files.Stores.Chain == "" || files.Stores.Key == "") {
		b.rejectListenerf("%s needs TLS files: set %s, or %s and %s, or %s and %s", listener, location, keyCertificateFile, keyPrivateKeyFile, chain, key)
	}
	files.Stores.KeyStorePassword, files.Stores.KeyPassword = auth.Secret(text("ssl.keystore.password")), auth.Secret(text("ssl.key.password"))
}

func (b *builder) trustStore(listener string, files *TLS) {
	const location, certificates = "ssl.truststore.location", "ssl.truststore.certificates"
	switch b.source(listener, []string{keyClientCAFile}, []string{location}, []string{certificates}) {
	case fromOwnKeys:
		files.ClientCAFile = b.listenerText(listener, keyClientCAFile)
	case fromLocation:
		b.checkStoreType(listener, "ssl.truststore.type")
		files.ClientCAFile = b.listenerText(listener, location)
	case fromInline:
		files.Stores.CAs = auth.Secret(b.listenerText(listener, certificates))
	}
	if files.ClientCAFile == "" && files.Stores.CAs == "" {
		b.rejectListenerf("%s asks for client certificates: set %s or %s to the CAs that sign them", listener, location, keyClientCAFile)
	}
	files.Stores.TrustStorePassword = auth.Secret(b.listenerText(listener, "ssl.truststore.password"))
}

// storeSource is one of the ways to configure a key store or a trust store.
type storeSource int

const (
	fromOwnKeys storeSource = iota
	fromLocation
	fromInline
)

// source chooses among the keys of the three ways. Keys with the listener's prefix win over those for
// all listeners, and among equals kaas's own keys win. PEM beside a file is refused, as by Kafka.
func (b *builder) source(listener string, own, location, inline []string) storeSource {
	for _, prefixed := range []bool{true, false} {
		find := func(keys []string) string {
			for _, key := range keys {
				if name := b.listenerKey(listener, key); (name != key) == prefixed && b.listenerText(listener, key) != "" {
					return name
				}
			}
			return ""
		}
		switch file, pem := cmp.Or(find(own), find(location)), find(inline); {
		case file != "" && pem != "":
			b.reject(b.origin(pem), fmt.Errorf("%w: %s and %s; keep one of them", ErrConflict, pem, file))
			return fromInline
		case pem != "":
			return fromInline
		case find(own) != "":
			return fromOwnKeys
		case file != "":
			return fromLocation
		}
	}
	return fromOwnKeys
}

func (b *builder) checkStoreType(listener, key string) {
	if err := keystore.CheckType(b.listenerText(listener, key)); err != nil {
		key = b.listenerKey(listener, key)
		b.reject(b.origin(key), fmt.Errorf("%w: %s: %w", ErrNotServed, key, err))
	}
}

// replacesStorePassword reports whether a dynamic change gives a listener's store another password
// than the broker started with. It would have no effect, and the next reload would fail.
func (v Values) replacesStorePassword(name, text string) bool {
	base, ofListener := listenerSuffix(name)
	if !ofListener || !slices.Contains(storeKeys, base) || !strings.HasSuffix(base, ".password") {
		return false
	}
	started := cmp.Or(v.given[name].Text(), v.given[base].Text())
	listener := strings.TrimSuffix(strings.TrimPrefix(name, listenerPrefix), "."+base)
	hasStore := started != "" || v.builder().protocols()[strings.ToUpper(listener)].encrypted()
	return hasStore && subtle.ConstantTimeCompare([]byte(started), []byte(text)) == 0
}

// clientAuth is whether the listener asks for certificates. Where clients authenticate by SASL only
// its own setting counts, as in Kafka (KIP-684).
func (b *builder) clientAuth(l Listener) ClientAuth {
	const key = "ssl.client.auth"
	if _, own := b.listenerValue(l.Name, key); l.Protocol == ProtocolSASLSSL && !own {
		return ClientAuthNone
	}
	return ClientAuth(b.listenerText(l.Name, key))
}

// versions are the bounds where a listener does not speak all versions of TLS that there are.
func (b *builder) versions(listener string) (lowest, highest uint16) {
	named := b.listenerValueOrAll(listener, keyTLSVersions).List()
	older, newer := slices.Contains(named, "TLSv1.2"), slices.Contains(named, "TLSv1.3")
	switch {
	case older == newer && (older || len(named) == 0):
		return 0, 0
	case newer:
		return tls.VersionTLS13, 0
	case older:
		return 0, tls.VersionTLS12
	default:
		b.rejectListenerf("%s speaks TLSv1.2 and TLSv1.3: name one of them, or both, in %s", listener, keyTLSVersions)
		return 0, 0
	}
}

// names are the rules for the names in client certificates.
func (b *builder) names(l Listener) *names.Rules {
	rules, err := names.Parse(b.listenerText(l.Name, keyMappingRules))
	if err != nil {
		key := b.listenerKey(l.Name, keyMappingRules)
		b.rejectValue(key, b.listenerText(l.Name, keyMappingRules), err.Error())
	}
	return rules
}

// listenerValue returns what was set for this listener alone.
func (b *builder) listenerValue(listener, key string) (configdef.Value, bool) {
	return b.values.Lookup(listenerPrefix + strings.ToLower(listener) + "." + key)
}

// listenerValueOrAll returns what holds for a listener: its own value, else the one for all.
func (b *builder) listenerValueOrAll(listener, key string) configdef.Value {
	if value, ok := b.listenerValue(listener, key); ok {
		return value
	}
	return b.values.value(key)
}

// listenerText is listenerValueOrAll as text.
func (b *builder) listenerText(listener, key string) string {
	return b.listenerValueOrAll(listener, key).Text()
}

// ofMechanism returns what holds for one mechanism of a listener, which may have a value of its
// own.
func (b *builder) ofMechanism(listener, mechanism, key string) configdef.Value {
	if value, ok := b.listenerValue(listener, strings.ToLower(mechanism)+"."+key); ok {
		return value
	}
	return b.listenerValueOrAll(listener, key)
}

// listenerKey is the name under which listenerText found its value.
func (b *builder) listenerKey(listener, key string) string {
	own := listenerPrefix + strings.ToLower(listener) + "." + key
	if _, ok := b.values.given[own]; ok {
		return own
	}
	return key
}
