package clientconfig

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/jaas"
)

const strimziHandler = "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler"

// JAAS options of Strimzi's OAuth client. Kafka has no equivalent of the last two.
const (
	optionEndpoint  = "oauth.token.endpoint.uri"
	optionTokenFile = "oauth.access.token.location"
	optionToken     = "oauth.access.token"
	optionAudience  = "oauth.audience"
)

// translateStrimzi rewrites the options of Strimzi's OAuth client to Kafka's names, so that all
// later checks, and older releases, see only those. Other settings stay unchanged.
func (s settings) translateStrimzi() error {
	if strings.TrimSpace(s[keyMechanism]) != mechanismOAuth || strings.TrimSpace(s[keyTokenURL]) != "" {
		return nil
	}
	options, _ := jaas.ClientOptions(s[keyJAAS]) // mechanism reports the error
	handler := strings.TrimSpace(s[keyLoginHandler]) == strimziHandler
	if options == nil || !handler && !settings(options).has("oauth.") {
		return nil
	}
	location, err := strimziTokenURL(options)
	if err != nil {
		return fmt.Errorf("%s: %w", keyJAAS, err)
	}
	delete(options, optionEndpoint)
	kafkaName := strings.NewReplacer("oauth.client.id", "clientId", "oauth.client.secret", "clientSecret",
		"oauth.scope", "scope", "oauth.ssl.", "ssl.", "oauth.sasl.extension.", "extension_")
	for _, name := range slices.Sorted(maps.Keys(options)) {
		settings(options).rename(name, kafkaName.Replace(name))
	}
	if handler {
		delete(s, keyLoginHandler)
	}
	s[keyTokenURL], s[keyJAAS] = location, formatJAAS(options)
	return nil
}

// strimziTokenURL is empty if the options hold the token itself. As in Strimzi, a token wins over
// credentials.
func strimziTokenURL(options settings) (string, error) {
	if file := options[optionTokenFile]; file != "" {
		path, err := filepath.Abs(file)
		return (&url.URL{Scheme: "file", Path: filepath.ToSlash(path)}).String(), err
	}
	if options[optionToken] != "" {
		return "", nil
	}
	for _, grant := range []string{"oauth.refresh.token", "oauth.client.assertion", "oauth.password.grant.username"} {
		if cmp.Or(options[grant], options[grant+".location"]) != "" {
			return "", errors.New(grant + ": kaas requests tokens only with a client id and secret; remove the option")
		}
	}
	for _, name := range []string{optionEndpoint, "oauth.client.id", "oauth.client.secret"} {
		if strings.TrimSpace(options[name]) == "" {
			return "", errors.New("it lacks " + name)
		}
	}
	endpoint := strings.TrimSpace(options[optionEndpoint])
	if !isTokenEndpoint(endpoint) {
		return "", errors.New(optionEndpoint + ": want https://HOST/PATH without a user")
	}
	return endpoint, nil
}
