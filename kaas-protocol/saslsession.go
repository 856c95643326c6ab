package protocol

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// minReauthInterval is the shortest time from one authentication to the next on the same
// connection, as in Kafka: more of them could only be an attempt to keep the server busy.
const minReauthInterval = time.Second

var (
	errAuthFailed      = errors.New("authentication failed")
	errMechanism       = errors.New("mechanism is not enabled")
	errAuthOrder       = errors.New("request out of order during authentication")
	errAuthNotPossible = errors.New("authentication is not possible now")
	errOtherRequest    = errors.New("unexpected request during authentication")
	errSessionEnded    = errors.New("request after the end of the session")
)

// saslSession is the state of a connection's SASL authentication; nil on listeners without it.
// While a request about it is unanswered the reader reads nothing, so that reader and writer never
// use it at the same time.
type saslSession struct {
	connection *connection
	mechanism  auth.Mechanism // of the last handshake that was accepted
	other      string         // the mechanism that a client wants to change to, which it must not
	exchange   auth.Exchange  // nil: no authentication is under way
	bare       bool           // tokens come and go without Kafka's headers
	last       time.Time      // when the last authentication succeeded
}

func (l *saslSession) underWay() bool { return l != nil && l.exchange != nil }

// begin starts authentication with the named mechanism. An error that is errAuthNotPossible changes
// nothing; after any other the connection has to end.
func (l *saslSession) begin(name string, bare bool, now time.Time) error {
	if l == nil {
		return errAuthNotPossible
	}
	conn := l.connection.public
	if l.exchange != nil {
		return errAuthOrder
	}
	again := conn.Principal() != ""
	if again && (!conn.ends() || now.Sub(l.last) < minReauthInterval) {
		return errAuthNotPossible
	}
	mechanisms := l.connection.listener.config.Mechanisms
	at := slices.IndexFunc(mechanisms, func(m auth.Mechanism) bool { return m.Name() == name })
	if at < 0 {
		return fmt.Errorf("%w: %.100q", errMechanism, name)
	}
	l.other = ""
	if again && name != l.mechanism.Name() {
		l.other = name
	} else {
		l.mechanism = mechanisms[at]
	}
	l.bare = bare
	l.exchange = l.mechanism.Start(auth.Client{Listener: conn.Listener(), Addr: conn.Subject().Addr, TLS: conn.TLS()})
	return nil
}

// step gives the mechanism a token. lifetime is how long the session lasts that begins with it, 0
// without an end. After an error the connection has to end.
func (l *saslSession) step(ctx context.Context, token []byte) (answer []byte, lifetime time.Duration, err error) {
	if l.other != "" {
		return nil, 0, fmt.Errorf("%w: SASL mechanism %s cannot be changed to %s by a re-authentication", auth.ErrRefused, l.mechanism.Name(), l.other)
	}
	answer, done, err := l.exchange.Step(ctx, token)
	l.connection.claimedUser.Store(new(auth.ClaimedUser(l.exchange)))
	if err != nil || done == nil {
		return answer, 0, err
	}
	if done.Revoked != nil && done.Revoked() {
		return nil, 0, fmt.Errorf("%w: invalid user or password", auth.ErrRefused)
	}
	l.exchange = nil
	lifetime, err = l.succeed(done, time.Now())
	return answer, lifetime, err
}

// succeed begins a session, which ends with what the client has proved itself by, and after the
// listener's MaxSession (KIP-368).
func (l *saslSession) succeed(done *auth.Login, now time.Time) (lifetime time.Duration, err error) {
	conn := l.connection.public
	if before := conn.Principal(); before != "" && before != done.Subject.Principal {
		return 0, fmt.Errorf("%w: a re-authentication cannot change %s to %s", auth.ErrRefused, before, done.Subject.Principal)
	}
	ends := done.Expires
	if most := l.connection.listener.config.MaxSession[l.mechanism.Name()]; most > 0 {
		if latest := now.Add(most); ends.IsZero() || latest.Before(ends) {
			ends = latest
		}
	}
	l.last = now
	conn.authenticate(done.Subject, ends)
	if ends.IsZero() {
		return 0, nil
	}
	return max(ends.Sub(now), 0), nil
}

// admit refuses what a client may not ask before and during authentication, and after its session
// has ended.
func (c *connection) admit(chosen *row, now time.Time) error {
	key := chosen.Key
	switch live, known := c.public.authenticated(now), c.public.Principal() != ""; {
	case c.saslSession.underWay():
		if key != keySaslAuthenticate && key != keySaslHandshake && key != keyAPIVersions {
			return fmt.Errorf("%s: %w", chosen.spec.Name, errOtherRequest)
		}
	case known && !live && key != keySaslHandshake:
		return fmt.Errorf("%s: %w", chosen.spec.Name, errSessionEnded)
	case !known && !chosen.allowedBeforeAuth():
		return fmt.Errorf("%s: %w", chosen.spec.Name, errNotAuthenticated)
	}
	return nil
}
