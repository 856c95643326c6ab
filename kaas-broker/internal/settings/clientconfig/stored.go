package clientconfig

import (
	"slices"
	"strings"
)

// keyStoredCipherSuites is the name of ssl.cipher.suites in some stored mirrors.
const keyStoredCipherSuites = "kaas." + keyCipherSuites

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
