package config

import (
	"crypto/tls"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

const keyCipherSuites = "ssl.cipher.suites"

var (
	tls13Suites = []string{"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}
	// javaSuite matches Java's names for TLS 1.2, without the disabled RC4, DES and anonymous suites.
	javaSuite = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^TLS_(EMPTY_RENEGOTIATION_INFO_SCSV|(RSA|DHE_(RSA|DSS)|ECDHE?_(RSA|ECDSA))_WITH_` +
			`(AES_128_(GCM_SHA256|CBC_SHA(256)?)|AES_256_(GCM_SHA384|CBC_SHA(256|384)?)|CHACHA20_POLY1305_SHA256))$`)
	})
)

// cipherSuites applies ssl.cipher.suites. As in Kafka, a TLS version without a listed suite is off.
func (b *builder) cipherSuites(listener string, t *TLS) {
	key := b.listenerKey(listener, keyCipherSuites)
	reject := func(problem string) {
		b.rejectOnce(b.origin(key), fmt.Errorf("%w: %s: %s", ErrNotServed, key, problem))
	}
	names := strings.Fields(strings.Join(b.listenerValueOrAll(listener, keyCipherSuites).List(), " "))
	if len(names) == 0 {
		return
	}
	slices.Sort(names)
	implemented := slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites())
	var tls12, tls13, lacking []string
	for _, name := range slices.Compact(names) {
		switch {
		case slices.Contains(tls13Suites, name):
			tls13 = append(tls13, name)
		case !javaSuite().MatchString(name):
			reject(fmt.Sprintf("%.100q is unknown or insecure; want names such as TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", name))
			return
		case slices.ContainsFunc(implemented, func(s *tls.CipherSuite) bool { return s.Name == name }):
			tls12 = append(tls12, name)
		default:
			lacking = append(lacking, name)
		}
	}
	t.CipherSuites = strings.Join(tls12, ",")
	if len(tls12) == 0 {
		t.MinVersion = tls.VersionTLS13
	}
	if len(tls13) == 0 {
		t.MaxVersion = tls.VersionTLS12
	}
	switch {
	case t.MaxVersion == tls.VersionTLS12 && t.MinVersion == tls.VersionTLS13:
		reject("kaas has none of these suites for the versions in " + keyTLSVersions)
	case t.MaxVersion != tls.VersionTLS12 && len(tls13) < len(tls13Suites):
		reject("kaas cannot restrict the suites of TLS 1.3; list all of " + strings.Join(tls13Suites, ", ") + ", or none to turn TLS 1.3 off")
	case len(lacking) > 0:
		b.warn(b.origin(key), key, "lists suites that kaas lacks, so "+listener+" does not offer them: "+strings.Join(lacking, ", "))
	}
}
