package broker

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
	"github.com/kaas-rs/kaas/kaas-broker/internal/owner"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// users finds what passwords are checked against in the policy that holds at the moment: a new
// password counts for the next login.
type users struct {
	policies interface{ Current() *policy.Policy }
}

// Verifier implements auth.Verifiers.
func (u users) Verifier(user, mechanism string) (auth.Verifier, bool) {
	return u.policies.Current().Verifier(user, mechanism)
}

func (u users) salt() []byte { return u.policies.Current().Salt }

// logins are the mechanisms by which clients log in, by the listener's name.
type logins struct {
	mechanisms map[string][]auth.Mechanism
	keys       []*oauth.Keys // one for each listener with OAUTHBEARER
}

func newLogins(listeners []config.Listener, known users, log zerolog.Logger) (*logins, error) {
	l := &logins{mechanisms: make(map[string][]auth.Mechanism)}
	verifiers := owner.NewVerifiers(known, known.salt)
	passwords := owner.Mechanism(plain.New(verifiers)) // one for all: it bounds how many passwords are hashed at once
	for _, listening := range listeners {
		if listening.SASL == nil {
			continue
		}
		for _, name := range listening.SASL.Mechanisms {
			var (
				mechanism auth.Mechanism
				err       error
			)
			switch configured := listening.SASL.Users[name]; {
			case name == config.MechanismOAuth:
				mechanism, err = l.tokens(listening, log)
			case len(configured) > 0:
				mechanism, err = withConfiguredUsers(name, configured, known)
			case name == config.MechanismPlain:
				mechanism = passwords
			default:
				if mechanism, err = scram.New(name, verifiers, known.salt); err == nil {
					mechanism = owner.Mechanism(mechanism)
				}
			}
			if err != nil {
				return nil, fmt.Errorf("listener %s: %s: %w", listening.Name, name, err)
			}
			l.mechanisms[listening.Name] = append(l.mechanisms[listening.Name], mechanism)
		}
	}
	return l, nil
}

// tokens makes OAUTHBEARER for the issuers of a listener.
func (l *logins) tokens(listening config.Listener, log zerolog.Logger) (auth.Mechanism, error) {
	for _, issuer := range listening.SASL.Issuers {
		if err := checkIssuerFiles(issuer); err != nil {
			return nil, fmt.Errorf("issuer %q: %w", issuer.URL, err)
		}
	}
	keys, err := oauth.NewKeys(listening.SASL.Issuers, oauth.KeysOptions{
		Refresh: listening.SASL.KeyRefresh, Logger: log.With().Str("listener", listening.Name).Logger(),
	})
	if err != nil {
		return nil, err
	}
	l.keys = append(l.keys, keys)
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

// run keeps the keys of issuers fresh until the context ends.
func (l *logins) run(ctx context.Context) error {
	errs := make([]error, len(l.keys))
	var running sync.WaitGroup
	for i, keys := range l.keys {
		running.Go(func() { errs[i] = keys.Run(ctx) })
	}
	running.Wait()
	return errors.Join(errs...)
}
