package plain_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/plain"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
)

// find makes a function an auth.Verifiers.
type find func(user, mechanism string) (auth.Verifier, bool)

func (f find) Verifier(user, mechanism string) (auth.Verifier, bool) { return f(user, mechanism) }

func TestAuthentication(t *testing.T) {
	users := map[string]auth.Verifier{}
	for _, user := range []struct{ mechanism, name, password string }{
		{auth.ScramSHA256, "old", "pencil"},
		{auth.ScramSHA512, "new", "pencil"},
		{auth.ScramSHA256, "both", "pencil"},
		{auth.ScramSHA512, "both", "pen"},
	} {
		verifier, err := scram.NewVerifier(user.mechanism, auth.Secret(user.password), 0)
		if err != nil {
			t.Fatal(err)
		}
		users[user.mechanism+user.name] = verifier
	}
	mechanism := plain.New(find(func(user, mechanism string) (auth.Verifier, bool) {
		verifier, known := users[mechanism+user]
		return verifier, known
	}))
	texts := map[string]bool{}
	for message, principal := range map[string]string{
		"\x00old\x00pencil":           "User:old",
		"old\x00old\x00pencil":        "User:old",
		"\x00new\x00pencil":           "User:new",
		"\x00both\x00pencil":          "User:both",
		"\x00both\x00pen":             "User:both",
		"\x00old\x00pen":              "",
		"\x00new\x00pencil ":          "",
		"\x00nobody\x00pencil":        "",
		"root\x00old\x00pencil":       "malformed",
		"old\x00pencil":               "malformed",
		"\x00old\x00pencil\x00":       "malformed",
		"\x00old\x00":                 "malformed",
		"\x00\x00pencil":              "malformed",
		"":                            "malformed",
		"\x00old\x00\xff":             "malformed",
		strings.Repeat("\x00", 1<<20): "malformed",
	} {
		exchange := mechanism.Start(auth.Client{Addr: netip.MustParseAddr("192.0.2.7")})
		_, authenticated, err := exchange.Step(t.Context(), []byte(message))
		switch {
		case strings.HasPrefix(principal, "User:"):
			if err != nil || authenticated.Subject.Principal != principal || authenticated.Subject.Addr.String() != "192.0.2.7" {
				t.Errorf("%.40q: %+v, %v", message, authenticated, err)
			}
		case authenticated != nil || !errors.Is(err, auth.ErrRefused):
			t.Errorf("%.40q: %+v, %v", message, authenticated, err)
		case principal == "":
			texts[err.Error()] = true
		}
		if _, authenticated, err := exchange.Step(t.Context(), []byte(message)); authenticated != nil || !errors.Is(err, auth.ErrRefused) {
			t.Errorf("%.40q, a second time: %+v, %v", message, authenticated, err)
		}
	}
	if len(texts) != 1 {
		t.Error("the errors tell who exists:", texts)
	}
}

// Who tries many passwords at once does not keep others out.
func TestCrowdOfOneAddressWaitsForItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mutex sync.Mutex
		var order []string // of the users whose passwords are looked at
		proceed := make(chan struct{})
		mechanism := plain.New(find(func(user, name string) (auth.Verifier, bool) {
			<-proceed
			if name == auth.ScramSHA512 {
				mutex.Lock()
				defer mutex.Unlock()
				order = append(order, user)
			}
			return auth.Verifier{}, false
		}))
		crowd := 8 * max(1, runtime.GOMAXPROCS(0)/2)
		var attempts sync.WaitGroup
		authenticated := func(user, address string) {
			attempts.Go(func() {
				client := auth.Client{Addr: netip.MustParseAddr(address)}
				_, _, _ = mechanism.Start(client).Step(t.Context(), []byte("\x00"+user+"\x00pencil"))
			})
			synctest.Wait()
		}
		for i := range crowd / 2 {
			authenticated("eve", "192.0.2.66")
			authenticated("eve", fmt.Sprintf("2001:db8::%x", i+1)) // her network has as many as she likes
		}
		authenticated("ada", "192.0.2.7")
		close(proceed)
		attempts.Wait()
		if at := slices.Index(order, "ada"); at > crowd/2 {
			t.Errorf("ada waited for %d of %d logins from elsewhere", at, crowd)
		}
	})
}

// A burst of authentications leaves half of the processors to others.
func TestHashesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var begun atomic.Int64
		proceed := make(chan struct{})
		mechanism := plain.New(find(func(_, _ string) (auth.Verifier, bool) {
			begun.Add(1)
			<-proceed
			return auth.Verifier{}, false
		}))
		limit := int64(max(1, runtime.GOMAXPROCS(0)/2))
		authenticated := func(ctx context.Context) error {
			_, _, err := mechanism.Start(auth.Client{}).Step(ctx, []byte("\x00ada\x00pencil"))
			return err
		}
		var attempts sync.WaitGroup
		for range 4 * limit {
			attempts.Go(func() {
				if err := authenticated(t.Context()); !errors.Is(err, auth.ErrRefused) {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		if begun.Load() != limit {
			t.Errorf("%d passwords are hashed at once, expected %d", begun.Load(), limit)
		}
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		if err := authenticated(gone); !errors.Is(err, context.Canceled) || errors.Is(err, auth.ErrRefused) {
			t.Error("a client that is gone:", err)
		}
		close(proceed)
		attempts.Wait()
	})
}

func TestNilVerifiersHaveNoUser(t *testing.T) {
	_, _, err := plain.New(nil).Start(auth.Client{}).Step(t.Context(), []byte("\x00ada\x00password"))
	if !errors.Is(err, auth.ErrRefused) {
		t.Error(err)
	}
}
