package clientconfig

import (
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

// keyStoredCipherSuites replaces ssl.cipher.suites in stored properties. v0.0.4 refuses an unknown
// ssl.* key, but ignores this one, and keeps it when it rewrites the policy.
const keyStoredCipherSuites = "kaas." + keyCipherSuites

// ForStorage returns equivalent properties that v0.0.4 accepts too, unless they use OAuth. It is
// idempotent. A text that needs no change, or that ParseInline refuses, is returned as it is.
func ForStorage(text string) string {
	if _, err := parseInline(text, nil); err != nil {
		return text
	}
	written, _ := properties.Map([]byte(text)) // parsed above
	stored := settings(maps.Clone(written))
	_ = stored.translateStrimzi() // checked above
	maps.DeleteFunc(stored, stored.isInert)
	stored.rename(keyCipherSuites, keyStoredCipherSuites)
	if maps.Equal(stored, written) {
		return text
	}
	return Format(stored)
}

func (s settings) rename(from, to string) {
	if value, set := s[from]; set {
		delete(s, from)
		s[to] = value
	}
}

// isInert reports whether a property of Java's client makes no difference to a connection with PEM
// stores, and with the mechanism of s.
func (s settings) isInert(key, value string) bool {
	if !aboutSecurity(key) || slices.Contains(inlineKeys, key) {
		return false
	}
	switch value = strings.ToUpper(strings.TrimSpace(value)); {
	case value == "":
		return true
	case strings.Contains(value, "${"), s.isOAuthKey(key):
		return false
	case key == "ssl.keymanager.algorithm", key == "ssl.trustmanager.algorithm":
		return slices.Contains([]string{"PKIX", "SUNPKIX", "SUNX509", "NEWSUNX509", "X509", "X.509"}, value)
	case key == "ssl.provider":
		return value == "SUNJSSE"
	case strings.HasPrefix(key, "sasl.oauthbearer."):
		return !strings.HasSuffix(key, ".url") && !strings.HasSuffix(key, ".file") // these mean that OAuth is intended
	case strings.HasPrefix(key, "sasl.login."):
		return !strings.HasSuffix(key, ".class")
	default:
		return strings.HasPrefix(key, "sasl.kerberos.") || slices.Contains([]string{
			"ssl.secure.random.implementation", "ssl.keystore.password", "ssl.truststore.password",
			"ssl.client.auth", "sasl.enabled.mechanisms", // a broker's, which clients ignore
		}, key)
	}
}
