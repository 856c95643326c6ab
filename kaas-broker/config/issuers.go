package config

import (
	"crypto/x509"
	"fmt"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/oauth"
	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/saturate"
)

// maxTokenBytes is the limit for a file with a bearer token.
const maxTokenBytes = 64 << 10

// issuers reads the token issuers. Kafka has one for each listener; here the keys may be lists, so
// that there can be several. trusted are the CAs of the listener's JAAS options, or nil.
func (b *builder) issuers(listener string, trusted func() (*x509.CertPool, error)) []oauth.Issuer {
	names, urls := splitList(b.ofTokens(listener, keyIssuer).Text()), splitList(b.ofTokens(listener, keyKeysURL).Text())
	if len(names) == 0 || len(names) != len(urls) {
		b.rejectListenerf("%s accepts %s: set %s to who signs the tokens and %s to where its keys are, one for each",
			listener, MechanismOAuth, keyIssuer, keyKeysURL)
		return nil
	}
	each := func(key string) []string { return b.ofEachIssuer(listener, key, len(names)) }
	prefixes, caFiles, tokenFiles := each(keyPrefixes), each(keyKeysCAFiles), each(keyKeysTokenFiles)
	common := b.commonIssuer(listener)
	issuers := make([]oauth.Issuer, len(names))
	for i := range issuers {
		issuer := common
		issuer.URL, issuer.KeysURL, issuer.Prefix = names[i], urls[i], prefixes[i]
		switch scheme, _, _ := strings.Cut(strings.ToLower(urls[i]), ":"); {
		case scheme == "http" && !issuer.PlaintextKeys:
			b.rejectListenerf("%s trusts keys from %s: an attacker on the network could impersonate any user. Use https, or allow this with %s=true",
				listener, urls[i], keyPlaintextKeys)
			return nil
		case caFiles[i] != "" && trusted != nil:
			b.rejectListenerf("%s has both %s and a trust store in its JAAS options: keep one", listener, keyKeysCAFiles)
		case caFiles[i] != "":
			issuer.KeysCAs = func() (*x509.CertPool, error) { return readCAs(strings.Split(caFiles[i], ";")) }
		case scheme == "https":
			issuer.KeysCAs = trusted
		}
		if tokenFiles[i] != "" {
			issuer.KeysToken = func() (auth.Secret, error) { return readToken(tokenFiles[i]) }
		}
		issuers[i] = issuer
	}
	if _, err := oauth.NewKeys(issuers, oauth.KeysOptions{}); err != nil {
		b.rejectListenerf("%s: %v", listener, err)
	}
	return issuers
}

// commonIssuer has the settings that all issuers of a listener share.
func (b *builder) commonIssuer(listener string) oauth.Issuer {
	issuer := oauth.Issuer{
		PlaintextKeys:  b.ofTokens(listener, keyPlaintextKeys).Bool(),
		Audiences:      splitList(b.ofTokens(listener, keyAudience).Text()),
		PrincipalClaim: b.ofTokens(listener, "sasl.oauthbearer.sub.claim.name").Text(),
		FallbackClaim:  b.ofTokens(listener, keyFallbackClaim).Text(),
		FallbackPrefix: b.ofTokens(listener, keyFallbackPrefix).Text(),
		GroupsClaim:    b.ofTokens(listener, "sasl.oauthbearer.scope.claim.name").Text(),
		// For an Issuer, zero is the default.
		Skew: max(saturate.Duration(b.ofTokens(listener, "sasl.oauthbearer.clock.skew.seconds").Int64(), time.Second), 1),
	}
	expectedKey, anyKey := b.mechanismKey(listener, MechanismOAuth, keyAudience), b.mechanismKey(listener, MechanismOAuth, keyAnyAudience)
	unverifiedKey, unverified := b.mechanismKey(listener, MechanismOAuth, keyUnverifiedAudience), b.ofTokens(listener, keyUnverifiedAudience).Bool()
	switch acceptsAny := b.ofTokens(listener, keyAnyAudience).Bool(); {
	case len(issuer.Audiences) == 0 && !unverified && b.values.Set(unverifiedKey):
		b.rejectValue(unverifiedKey, "false", "Listener "+listener+" needs "+keyAudience)
	case len(issuer.Audiences) == 0 && (acceptsAny || unverified):
		issuer.AnyAudience = true
	case len(issuer.Audiences) == 0:
		b.warn(b.origin(b.mechanismKey(listener, MechanismOAuth, keyIssuer)), keyAudience, fmt.Sprintf(
			"is not set for listener %s, which therefore refuses every token that has an audience; %s=true accepts any", listener, keyAnyAudience))
	case acceptsAny && (anyKey != keyAnyAudience || expectedKey == keyAudience):
		// Only a listener's own audience may narrow what all listeners accept.
		b.reject(b.origin(anyKey), fmt.Errorf("%w: %s accepts any audience, and %s expects one", ErrConflict, anyKey, expectedKey))
	}
	return issuer
}

// keyRefresh checks the interval only on a listener that uses it.
func (b *builder) keyRefresh(listener string) time.Duration {
	value := b.ofTokens(listener, keyKeysRefresh)
	if value.Int64() < 1 {
		b.rejectValue(b.mechanismKey(listener, MechanismOAuth, keyKeysRefresh), value.Text(), "Value must be at least 1")
	}
	return value.Milliseconds()
}

// ofTokens returns what holds for OAUTHBEARER on a listener.
func (b *builder) ofTokens(listener, key string) configdef.Value {
	return b.ofMechanism(listener, MechanismOAuth, key)
}

// ofEachIssuer returns a list with one element for each issuer. Elements may be empty.
func (b *builder) ofEachIssuer(listener, key string, issuers int) []string {
	text := b.ofTokens(listener, key).Text()
	elements := strings.Split(text, ",")
	for len(elements) > issuers && strings.TrimSpace(elements[len(elements)-1]) == "" {
		elements = elements[:len(elements)-1]
	}
	if len(elements) != issuers {
		if text != "" {
			b.rejectListenerf("%s has %d issuers and %d of %s", listener, issuers, len(elements), key)
		}
		return make([]string, issuers)
	}
	for i := range elements {
		elements[i] = strings.TrimSpace(elements[i])
	}
	return elements
}

func readCAs(paths []string) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	for _, path := range paths {
		data, err := userfile.ReadPromptly(strings.TrimSpace(path), userfile.MaxPEMBytes)
		if err != nil {
			return nil, err
		}
		certificates, err := userfile.Certificates(data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		for _, certificate := range certificates {
			pool.AddCert(certificate)
		}
	}
	return pool, nil
}

func readToken(path string) (auth.Secret, error) {
	data, err := userfile.ReadPromptly(path, maxTokenBytes)
	if err != nil {
		return "", err
	}
	text, err := userfile.Text(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	tokens := strings.Fields(text)
	if len(tokens) != 1 {
		return "", fmt.Errorf("%s must hold one token and nothing else", path)
	}
	return auth.Secret(tokens[0]), nil
}
