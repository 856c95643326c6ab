package oauth_test

import (
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/oauth"
)

func constant(token auth.Secret) func() (auth.Secret, error) {
	return func() (auth.Secret, error) { return token, nil }
}

func TestBearerTokenIsReadForEachFetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := newIssuers()
		network.set(here+"/keys", http.StatusOK, setOf(t, newKey(t, "1")))
		guarded, reads := issuer(), 0
		guarded.KeysToken = func() (auth.Secret, error) {
			reads++
			return auth.Secret(fmt.Sprint("token-", reads)), nil
		}
		_, stop := run(t, network, guarded)
		defer stop()
		for _, want := range []string{"Bearer token-1", "Bearer token-2"} {
			synctest.Wait()
			if got := network.bearer(here + "/keys"); got != want {
				t.Errorf("sent %q, want %q", got, want)
			}
			time.Sleep(time.Hour)
		}
	})
}

func TestBearerTokenStaysWithItsServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const same, other = "https://issuer.example/moved", "https://other.example/keys"
		for _, test := range []struct {
			redirects []string
			want      string
		}{
			{[]string{same}, "Bearer secret"},
			{[]string{other}, ""},
			{[]string{"https://sub.issuer.example/keys"}, ""},
			{[]string{"https://issuer.example:8443/keys"}, ""},
			{[]string{"http://issuer.example/keys"}, ""},
			{[]string{"https://sub.issuer.example/keys", same}, ""},
		} {
			key, network, last := newKey(t, "1"), newIssuers(), here+"/keys"
			for _, next := range test.redirects {
				network.set(last, http.StatusFound, next)
				last = next
			}
			network.set(last, http.StatusOK, setOf(t, key))
			guarded := issuer()
			guarded.KeysToken, guarded.PlaintextKeys = constant("secret"), true
			mechanism, stop := run(t, network, guarded)
			_, err := authenticate(t, mechanism, sign(t, key, with(nil)))
			stop()
			if got := network.bearer(last); err != nil || got != test.want {
				t.Errorf("by %v: sent %q, want %q; %v", test.redirects, got, test.want, err)
			}
		}
	})
}

func TestEachIssuerHasItsOwnCAs(t *testing.T) {
	key := newKey(t, "1")
	set := setOf(t, key)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, set) }))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	own := x509.NewCertPool()
	own.AddCert(server.Certificate())
	mechanism, stop := runWith(t, oauth.KeysOptions{},
		oauth.Issuer{URL: here, KeysURL: server.URL, Prefix: "a-", KeysCAs: func() (*x509.CertPool, error) { return own, nil }},
		oauth.Issuer{URL: elsewhere, KeysURL: server.URL, Prefix: "b-"})
	defer stop()
	if _, err := authenticate(t, mechanism, sign(t, key, with(nil))); err != nil {
		t.Error("with the CA:", err)
	}
	if _, err := authenticate(t, mechanism, sign(t, key, with(claims{"iss": elsewhere}))); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Error("without the CA:", err)
	}
}

func TestAuthenticationSurvivesOneFailedFetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key, network := newKey(t, "1"), newIssuers()
		network.set(here+"/keys", http.StatusServiceUnavailable, "")
		mechanism, stop := run(t, network, issuer())
		defer stop()
		time.Sleep(2 * time.Second)
		set := setOf(t, key)
		time.AfterFunc(time.Millisecond, func() { network.set(here+"/keys", http.StatusOK, set) })
		if _, err := authenticate(t, mechanism, sign(t, key, with(nil))); err != nil {
			t.Error(err)
		}
	})
}

// hangingOnce never answers its first request, and takes three seconds for the others.
type hangingOnce struct {
	next http.RoundTripper
	hung bool
}

func (h *hangingOnce) RoundTrip(request *http.Request) (*http.Response, error) {
	if !h.hung {
		h.hung = true
		<-request.Context().Done()
		return nil, request.Context().Err()
	}
	time.Sleep(3 * time.Second)
	return h.next.RoundTrip(request)
}

func TestAuthenticationSurvivesOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key, network := newKey(t, "1"), newIssuers()
		network.set(here+"/keys", http.StatusOK, setOf(t, key))
		mechanism, stop := runWith(t, oauth.KeysOptions{Client: &http.Client{Transport: &hangingOnce{next: network}}}, issuer())
		defer stop()
		if _, err := authenticate(t, mechanism, sign(t, key, with(nil))); err != nil {
			t.Error(err)
		}
	})
}
