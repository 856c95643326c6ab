package clientconfig

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

const (
	// tokenTimeout covers one request. It is shorter than the timeouts of the commands and of a
	// mirror's requests, so that their errors name the endpoint.
	tokenTimeout = 8 * time.Second
	// maxTokenLifetime is how long a token is assumed to last at most.
	maxTokenLifetime    = 24 * time.Hour
	maxTokenHeaderBytes = 64 << 10
)

// TokenError means that a token endpoint has issued no token. It quotes neither the request nor the
// response, which may repeat the secret, or come from a service that the user may not read. It
// wraps nothing, so that it is not taken for the error of a broker.
type TokenError struct {
	// Refused means that the endpoint has rejected the request, so a retry does not help.
	Refused bool

	host, reason string
}

func (e *TokenError) Error() string {
	return "cannot get an OAuth token from " + e.host + ": " + e.reason
}

// tokenEndpoint requests tokens with client credentials (RFC 6749, section 4.4).
type tokenEndpoint struct {
	host         string
	config       *clientcredentials.Config
	urlEncode    bool
	acceptHeader bool
	transport    *http.Transport
}

// dialError is safe to show.
type dialError struct{ error }

// tokenTransport keeps no connection, so it needs no closing. It uses no proxy with a dialer, which
// must see the endpoint's own address.
func tokenTransport(encryption *tls.Config, dial Dialer) *http.Transport {
	t := &http.Transport{
		TLSClientConfig: encryption, TLSHandshakeTimeout: 2 * tokenTimeout, DisableKeepAlives: true, MaxResponseHeaderBytes: maxTokenHeaderBytes,
	}
	if dial == nil {
		t.Proxy, dial = http.ProxyFromEnvironment, (&net.Dialer{Timeout: tokenTimeout}).DialContext
	}
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, dialError{err}
		}
		return conn, nil
	}
	return t
}

// fetch follows no redirect, which could take the secret elsewhere. The lifetime is 0 if unknown.
func (e *tokenEndpoint) fetch(ctx context.Context) (string, time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	client := &http.Client{Transport: e, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	token, err := e.config.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
	if err != nil {
		return "", 0, e.explain(errors.Join(err, ctx.Err()))
	}
	return token.AccessToken, lifetimeOf(token), nil
}

// RoundTrip adapts package oauth2 to endpoints that work with Java, which by default does not
// URL-encode the credentials, and reads JSON whatever its content type.
func (e *tokenEndpoint) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	if e.acceptHeader {
		request.Header.Set("Accept", "application/json")
	}
	id, secret := e.config.ClientID, e.config.ClientSecret
	if e.urlEncode {
		id, secret = javaURLEncode(id), javaURLEncode(secret)
	}
	request.SetBasicAuth(id, secret)
	response, err := e.transport.RoundTrip(request)
	if err == nil {
		response.Header.Set("Content-Type", "application/json")
	}
	return response, err
}

// javaURLEncode follows Java's URLEncoder, which differs from Go in two characters. That matters to
// an endpoint that does not decode the credentials.
func javaURLEncode(text string) string {
	return strings.NewReplacer("%2A", "*", "~", "%7E").Replace(url.QueryEscape(text))
}

// lifetimeOf prefers the claims of a JWT if they end sooner than expires_in, because brokers go by
// them.
func lifetimeOf(token *oauth2.Token) time.Duration {
	var claims struct{ Exp float64 }
	if parts := strings.Split(token.AccessToken, "."); len(parts) == 3 {
		payload, _ := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
		_ = json.Unmarshal(payload, &claims) // a token need not be a JWT
	}
	expiry := token.Expiry
	if claimed := time.Unix(int64(claims.Exp), 0); claims.Exp > 0 && (expiry.IsZero() || claimed.Before(expiry)) {
		expiry = claimed
	}
	return min(max(time.Until(expiry), 0), maxTokenLifetime)
}

func (e *tokenEndpoint) explain(err error) *TokenError {
	var (
		response *oauth2.RetrieveError
		dial     dialError
	)
	failure := &TokenError{host: e.host}
	switch {
	case errors.As(err, &response):
		failure.reason, failure.Refused = explainStatus(response.Response.StatusCode, response.ErrorCode)
	case errors.As(err, &dial):
		failure.reason = dial.Error()
	case errors.Is(err, context.DeadlineExceeded):
		failure.reason = fmt.Sprintf("it did not answer within %v", tokenTimeout)
	case errors.As(err, new(*tls.CertificateVerificationError)), errors.As(err, new(x509.UnknownAuthorityError)):
		failure.Refused = true
		failure.reason = "its certificate has expired, is for another host, or is not trusted; " +
			"the options ssl.truststore.* in " + keyJAAS + " can name its CA"
	default:
		failure.reason = "it sent no valid response with an access_token; check " + keyTokenURL
	}
	return failure
}

func explainStatus(status int, code string) (reason string, refused bool) {
	reason = fmt.Sprint("it answered with HTTP status ", status)
	standard := slices.Contains([]string{
		"invalid_request", "invalid_client", "invalid_grant", "unauthorized_client", "unsupported_grant_type", "invalid_scope",
	}, code)
	if standard {
		reason += " and " + code
	}
	switch {
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests, status == http.StatusRequestTimeout:
		return reason, false
	case standard, status == http.StatusBadRequest, status == http.StatusUnauthorized, status == http.StatusForbidden:
		return reason + "; check the client id, the client secret and the scope", true
	default:
		return reason + "; check " + keyTokenURL, true
	}
}
