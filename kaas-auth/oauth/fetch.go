package oauth

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

// The bounds of what an issuer may send, which are far beyond what real ones have.
const (
	maxSetBytes = 1 << 20
	maxKeys     = 100
)

func (s *source) fetch(ctx context.Context) (keySet, error) {
	location, err := url.Parse(s.issuer.KeysURL)
	if err != nil {
		return keySet{}, err
	}
	var set []byte
	switch location.Scheme {
	case "":
		set, err = readFile(s.issuer.KeysURL)
	case "file":
		set, err = readFile(location.Path)
	default:
		set, err = s.download(ctx)
	}
	if err != nil {
		return keySet{}, err
	}
	return parseKeys(set)
}

func (s *source) download(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.issuer.KeysURL, http.NoBody)
	if err != nil {
		return nil, err
	}
	request.Close = true // after a timeout, HTTP/2 would use the same dead connection again
	request.Header.Set("Accept", "application/jwk-set+json, application/json")
	if s.issuer.KeysToken != nil {
		token, err := s.issuer.KeysToken()
		if err != nil {
			return nil, fmt.Errorf("read the bearer token: %w", err)
		}
		request.Header.Set("Authorization", "Bearer "+string(token))
	}
	client := *s.client
	if s.issuer.KeysCAs != nil {
		if client.Transport, err = s.trustingTransport(); err != nil {
			return nil, err
		}
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answers %s", s.issuer.KeysURL, response.Status)
	}
	return readBounded(response.Body)
}

// trustingTransport returns a transport for one fetch that trusts only the issuer's current CAs.
func (s *source) trustingTransport() (*http.Transport, error) {
	roots, err := s.issuer.KeysCAs()
	if err != nil {
		return nil, fmt.Errorf("read the CAs: %w", err)
	}
	base, ok := cmp.Or(s.client.Transport, http.DefaultTransport).(*http.Transport)
	if !ok {
		return nil, errors.New("an issuer with its own CAs needs a client whose transport is an *http.Transport")
	}
	transport := base.Clone()
	transport.DisableKeepAlives = true
	if transport.TLSClientConfig == nil {
		transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	transport.TLSClientConfig.RootCAs = roots
	return transport, nil
}

func readFile(path string) ([]byte, error) {
	data, err := userfile.ReadPromptly(path, maxSetBytes)
	if err != nil {
		return nil, err
	}
	text, err := userfile.Text(data)
	return []byte(text), err
}

func readBounded(from io.Reader) ([]byte, error) {
	set, err := io.ReadAll(io.LimitReader(from, maxSetBytes+1))
	if err != nil {
		return nil, fmt.Errorf("read a key set: %w", err)
	}
	if len(set) > maxSetBytes {
		return nil, fmt.Errorf("the key set is longer than %d bytes", maxSetBytes)
	}
	return set, nil
}

// checkRedirect keeps an issuer's answer from leading to where its keys could be changed, and
// the bearer token from reaching another server.
func (i Issuer) checkRedirect(request *http.Request, via []*http.Request) error {
	if len(via) > 3 {
		return errors.New("it is redirected too often")
	}
	if request.URL.Scheme != "https" && !i.PlaintextKeys {
		return fmt.Errorf("it is redirected to %s, which is not https", request.URL.Redacted())
	}
	// net/http would pass the bearer token on to subdomains and to other ports.
	elsewhere := func(earlier *http.Request) bool {
		return earlier.URL.Scheme != request.URL.Scheme || earlier.URL.Host != request.URL.Host
	}
	if slices.ContainsFunc(via, elsewhere) {
		request.Header.Del("Authorization")
	}
	return nil
}
