package access

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/oauth"
	"github.com/kaas-rs/kaas/kaas-auth/plain"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/adminauth"
)

// storedUsers looks up credentials in the current policy, so a new password is valid at once.
type storedUsers struct{ policies *Policies }

// Verifier implements auth.Verifiers. While a policy is being applied, a user that it removes is gone
// already, and one that it adds must wait for its ACLs.
func (u storedUsers) Verifier(user, mechanism string) (auth.Verifier, bool) {
	if _, known := u.policies.Current().Verifier(user, mechanism); !known {
		return auth.Verifier{}, false
	}
	return u.policies.latest.Load().Verifier(user, mechanism)
}

func (u storedUsers) salt() []byte { return u.policies.Current().Salt }

// Authentication holds the SASL mechanisms of all listeners.
type Authentication struct {
	mechanisms map[string][]auth.Mechanism // by listener name
	keys       []*oauth.Keys               // one for each listener with OAUTHBEARER
}

// NewAuthentication creates the mechanisms that the listeners are configured with.
func NewAuthentication(listeners []config.Listener, policies *Policies, log zerolog.Logger) (*Authentication, error) {
	known := storedUsers{policies}
	a := &Authentication{mechanisms: make(map[string][]auth.Mechanism)}
	verifiers := adminauth.NewVerifiers(known, known.salt)
	passwords := adminauth.Mechanism(plain.New(verifiers)) // one for all: it bounds how many passwords are hashed at once
	for _, listener := range listeners {
		if listener.SASL == nil {
			continue
		}
		for _, name := range listener.SASL.Mechanisms {
			var (
				mechanism auth.Mechanism
				err       error
			)
			switch configured := listener.SASL.Users[name]; {
			case name == config.MechanismOAuth:
				mechanism, err = a.oauthBearer(listener, log)
			case len(configured) > 0:
				mechanism, err = withConfiguredUsers(name, configured, known)
			case name == config.MechanismPlain:
				mechanism = passwords
			default:
				if mechanism, err = scram.New(name, verifiers, known.salt); err == nil {
					mechanism = adminauth.Mechanism(mechanism)
				}
			}
			if err != nil {
				return nil, fmt.Errorf("listener %s: %s: %w", listener.Name, name, err)
			}
			a.mechanisms[listener.Name] = append(a.mechanisms[listener.Name], mechanism)
		}
	}
	return a, nil
}

// Mechanisms are those of the named listener.
func (a *Authentication) Mechanisms(listener string) []auth.Mechanism { return a.mechanisms[listener] }

// oauthBearer creates the mechanism for the issuers of a listener.
func (a *Authentication) oauthBearer(listener config.Listener, log zerolog.Logger) (auth.Mechanism, error) {
	for _, issuer := range listener.SASL.Issuers {
		if err := checkIssuerFiles(issuer); err != nil {
			return nil, fmt.Errorf("issuer %q: %w", issuer.URL, err)
		}
	}
	keys, err := oauth.NewKeys(listener.SASL.Issuers, oauth.KeysOptions{
		Refresh: listener.SASL.KeyRefresh, Logger: log.With().Str("listener", listener.Name).Logger(),
	})
	if err != nil {
		return nil, err
	}
	a.keys = append(a.keys, keys)
	return oauth.New(keys), nil
}

// checkIssuerFiles stops the start for a file without which no key could ever be fetched.
func checkIssuerFiles(issuer oauth.Issuer) error {
	if issuer.KeysCAs != nil {
		if _, err := issuer.KeysCAs(); err != nil {
			return fmt.Errorf("read its CAs: %w", err)
		}
	}
	if issuer.KeysToken != nil {
		if _, err := issuer.KeysToken(); err != nil {
			return fmt.Errorf("read its bearer token: %w", err)
		}
	}
	return nil
}

// Run refreshes the signing keys of the OAuth issuers until ctx ends.
func (a *Authentication) Run(ctx context.Context) error {
	errs := make([]error, len(a.keys))
	var running sync.WaitGroup
	for i, keys := range a.keys {
		running.Go(func() { errs[i] = keys.Run(ctx) })
	}
	running.Wait()
	return errors.Join(errs...)
}
