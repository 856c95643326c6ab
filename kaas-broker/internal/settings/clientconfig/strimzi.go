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

// JAAS options of Strimzi's OAuth client that are translated to Kafka's names.
const (
	optionEndpoint     = "oauth.token.endpoint.uri"
	optionTokenFile    = "oauth.access.token.location"
	optionClientID     = "oauth.client.id"
	optionClientSecret = "oauth.client.secret"
	optionScope        = "oauth.scope"
)

// These options keep their names, because Kafka has no equivalent. Strimzi's remaining options do
// not change a request: they set timeouts, retries and metrics, or how its client reads a token.
const (
	optionToken        = "oauth.access.token"
	optionAudience     = "oauth.audience"
	optionGrantType    = "oauth.client.credentials.grant.type"
	optionAcceptHeader = "oauth.include.accept.header"
)

// translateStrimzi rewrites the options of Strimzi's OAuth client to Kafka's names, so that all
// later checks see only those. Other settings stay unchanged.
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
	s.followStrimziPrecedence(options)
	if isTokenEndpoint(location) && strings.TrimSpace(s[keyURLEncode]) == "" {
		s[keyURLEncode] = "true" // Strimzi always encodes the credentials, and Kafka only on request.
	}
	kafkaName := strings.NewReplacer(optionClientID, "clientId", optionClientSecret, "clientSecret",
		optionScope, "scope", "oauth.ssl.", "ssl.", "oauth.sasl.extension.", "extension_")
	for _, name := range slices.Sorted(maps.Keys(options)) {
		settings(options).rename(name, kafkaName.Replace(name))
	}
	if handler {
		delete(s, keyLoginHandler)
	}
	s[keyTokenURL], s[keyJAAS] = location, formatJAAS(options)
	return nil
}

// followStrimziPrecedence removes the settings that would win under Kafka's names, but that
// Strimzi's client does not read.
func (s settings) followStrimziPrecedence(options settings) {
	for option, key := range map[string]string{optionClientID: keyClientID, optionClientSecret: keyClientSecret, optionScope: keyScope} {
		if options[option] != "" {
			delete(s, key)
		}
	}
	if strings.EqualFold(options["oauth.ssl.truststore.type"], "PEM") && options["oauth.ssl.truststore.certificates"] != "" {
		delete(options, "oauth.ssl.truststore.location")
	}
}

// strimziTokenURL is empty if the options hold the token itself. As in Strimzi, a token wins over
// credentials, and a secret over an assertion.
func strimziTokenURL(options settings) (string, error) {
	if file := options[optionTokenFile]; file != "" {
		path, err := filepath.Abs(file)
		return (&url.URL{Scheme: "file", Path: filepath.ToSlash(path)}).String(), err
	}
	if options[optionToken] != "" {
		return "", nil
	}
	unsupported := []string{"oauth.refresh.token", "oauth.password.grant.username"}
	if options[optionClientSecret] == "" {
		unsupported = append(unsupported, "oauth.client.assertion")
	}
	for _, grant := range unsupported {
		if cmp.Or(options[grant], options[grant+".location"]) != "" {
			return "", errors.New(grant + ": kaas requests tokens only with a client id and secret; remove the option")
		}
	}
	for _, name := range []string{optionEndpoint, optionClientID, optionClientSecret} {
		if strings.TrimSpace(options[name]) == "" {
			return "", errors.New("it lacks " + name + "; kaas does not read Strimzi's OAUTH_ variables")
		}
	}
	endpoint := strings.TrimSpace(options[optionEndpoint])
	if !isTokenEndpoint(endpoint) {
		return "", errors.New(optionEndpoint + ": want https://HOST/PATH without a user")
	}
	return endpoint, nil
}

// strimziParameters returns what the options add to the body of a token request, or replace in it.
func strimziParameters(options settings) url.Values {
	parameters := url.Values{}
	for option, name := range map[string]string{optionAudience: "audience", optionGrantType: "grant_type"} {
		if value := options[option]; value != "" {
			parameters.Set(name, value)
		}
	}
	return parameters
}

// includesAcceptHeader takes all of Strimzi's spellings of a boolean.
func includesAcceptHeader(options settings) (bool, error) {
	switch strings.ToLower(options[optionAcceptHeader]) {
	case "", "true", "yes", "y", "1":
		return true, nil
	case "false", "no", "n", "0":
		return false, nil
	default:
		return false, errors.New(optionAcceptHeader + ": want true or false")
	}
}
