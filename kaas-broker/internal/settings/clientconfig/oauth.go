package clientconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

const mechanismOAuth = "OAUTHBEARER"

// The properties of a Java client for OAuth (KIP-768, KIP-1139).
const (
	keyTokenURL     = "sasl.oauthbearer.token.endpoint.url"
	keyClientID     = "sasl.oauthbearer.client.credentials.client.id"
	keyClientSecret = "sasl.oauthbearer.client.credentials.client.secret"
	keyScope        = "sasl.oauthbearer.scope"
	keyURLEncode    = "sasl.oauthbearer.header.urlencode"
	keyLoginHandler = "sasl.login.callback.handler.class"
	keyRetriever    = "sasl.oauthbearer.jwt.retriever.class"
	// Either of these two makes Java authenticate with an assertion instead of the secret.
	keyAssertionFile   = "sasl.oauthbearer.assertion.file"
	keyAssertionIssuer = "sasl.oauthbearer.assertion.claim.iss"
)

// maxTokenBytes is far beyond what brokers accept in one SASL message.
const maxTokenBytes = 1 << 20

// isOAuthKey reports whether a property decides how these settings get a token.
func (s settings) isOAuthKey(key string) bool {
	return strings.TrimSpace(s[keyMechanism]) == mechanismOAuth && slices.Contains([]string{
		keyTokenURL, keyClientID, keyClientSecret, keyScope, keyURLEncode, keyLoginHandler, keyRetriever, keyAssertionFile, keyAssertionIssuer,
	}, key)
}

// bearer takes tokens from a file or from a token endpoint. options are those of JAAS.
func (s settings) bearer(options settings, dial Dialer) (sasl.Mechanism, error) {
	var token func(context.Context) (string, error)
	switch location, err := url.Parse(s[keyTokenURL]); {
	case s[keyTokenURL] == "" && options[optionToken] != "":
		token = func(ctx context.Context) (string, error) { return options[optionToken], ctx.Err() }
	case err == nil && location.Scheme == "file" && location.Path != "":
		token = func(context.Context) (string, error) { return readToken(location.Path) }
	case isTokenEndpoint(s[keyTokenURL]):
		endpoint, err := s.tokenEndpoint(location.Host, options, dial)
		if err != nil {
			return nil, err
		}
		token = newTokenCache(endpoint.fetch).get
	default:
		return nil, errors.New(keyTokenURL + ": want https://HOST/PATH without a user, or a file that holds a token, as file:///FOLDER/FILE")
	}
	extensions := map[string]string{} // KIP-342
	for option, value := range options {
		if name, is := strings.CutPrefix(option, "extension_"); is {
			extensions[name] = value
		}
	}
	return oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		text, err := token(ctx)
		return oauth.Auth{Token: text, Extensions: extensions}, err
	}), nil
}

// readToken runs for each authentication, so a renewed token needs no restart.
func readToken(path string) (token string, _ error) {
	data, err := userfile.ReadPromptly(path, maxTokenBytes)
	if err == nil {
		token, err = userfile.Text(data)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", keyTokenURL, err)
	}
	return strings.TrimSpace(token), nil
}

func isTokenEndpoint(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.User == nil && hostPattern().MatchString(u.Hostname())
}

// tokenEndpoint follows Java: a property wins over its JAAS option, and TLS takes the JAAS options
// ssl.* instead of the properties for the brokers.
func (s settings) tokenEndpoint(host string, options settings, dial Dialer) (*tokenEndpoint, error) {
	if err := s.checkGrant(); err != nil {
		return nil, err
	}
	config := &clientcredentials.Config{
		TokenURL: s[keyTokenURL], AuthStyle: oauth2.AuthStyleInHeader,
		ClientID:       cmp.Or(s[keyClientID], strings.TrimSpace(options["clientId"])),
		ClientSecret:   cmp.Or(s[keyClientSecret], strings.TrimSpace(options["clientSecret"])),
		Scopes:         strings.Fields(cmp.Or(s[keyScope], options["scope"])),
		EndpointParams: strimziParameters(options),
	}
	if config.ClientID == "" || config.ClientSecret == "" {
		return nil, fmt.Errorf("a token endpoint needs %s and %s, or clientId and clientSecret in %s", keyClientID, keyClientSecret, keyJAAS)
	}
	encode := strings.ToLower(cmp.Or(s[keyURLEncode], "false"))
	if encode != "true" && encode != "false" {
		return nil, errors.New(keyURLEncode + ": want true or false")
	}
	encryption, err := options.encryption()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", keyJAAS, err)
	}
	accept, err := includesAcceptHeader(options)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", keyJAAS, err)
	}
	return &tokenEndpoint{host: host, config: config, urlEncode: encode == "true", acceptHeader: accept, transport: tokenTransport(encryption, dial)}, nil
}

// checkGrant refuses the properties with which Java would get its token in another way.
func (s settings) checkGrant() error {
	supported := map[string][]string{
		keyLoginHandler:  {"OAuthBearerLoginCallbackHandler", "secured.OAuthBearerLoginCallbackHandler"},
		keyRetriever:     {"DefaultJwtRetriever", "ClientCredentialsJwtRetriever"},
		keyAssertionFile: nil, keyAssertionIssuer: nil,
	}
	for _, key := range slices.Sorted(maps.Keys(supported)) {
		class := strings.TrimPrefix(s[key], "org.apache.kafka.common.security.oauthbearer.")
		if s[key] != "" && !slices.Contains(supported[key], class) {
			return fmt.Errorf("%s: kaas requests tokens only with client credentials, and runs no Java class; remove the property", key)
		}
	}
	return nil
}
