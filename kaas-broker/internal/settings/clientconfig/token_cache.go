package clientconfig

import (
	"context"
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// A token is renewed after four fifths of its lifetime, as in Java, and at least renewalMargin
	// before it expires. So a client that re-authenticates near the end of its session has a new
	// one.
	renewalMargin = 10 * time.Second
	// minValidity exceeds the second that brokers demand between two authentications.
	minValidity = 3 * time.Second
	// tokenBackoff is the least time between two renewals.
	tokenBackoff = time.Second
	// Retries back off as with Java's sasl.login.retry.backoff.ms. They end sooner, so that commands
	// report the endpoint's error instead of their own timeout.
	tokenRetryBackoff, tokenRetryWindow = 100 * time.Millisecond, 3500 * time.Millisecond
	// renewalTimeout allows a retry after a timeout, and ends before a mirror's request does.
	renewalTimeout = 14 * time.Second
)

// tokenCache shares one token among the connections of a client. It is safe for concurrent use.
// oauth2.ReuseTokenSource cannot be canceled, and drops a valid token if its renewal fails.
type tokenCache struct {
	fetch func(context.Context) (token string, lifetime time.Duration, err error)

	lock             chan struct{} // guards the rest, and is held during fetch
	token            string
	err              error // of the last fetch
	renewAt, expires time.Time
}

func newTokenCache(fetch func(context.Context) (string, time.Duration, error)) *tokenCache {
	return &tokenCache{fetch: fetch, lock: make(chan struct{}, 1)}
}

func (c *tokenCache) get(ctx context.Context) (string, error) {
	select {
	case c.lock <- struct{}{}:
		defer func() { <-c.lock }()
	case <-ctx.Done():
		return "", ctx.Err()
	}
	if began := time.Now(); !began.Before(c.renewAt) {
		token, lifetime, err := c.renew(ctx)
		if ctx.Err() != nil { // that concerns only this caller
			return "", ctx.Err()
		}
		wait := tokenBackoff
		if c.err = err; err == nil {
			c.token, c.expires = token, began.Add(lifetime)
			wait = max(wait, time.Until(c.expires)-max(lifetime/5, renewalMargin))
		}
		c.renewAt = time.Now().Add(wait)
	}
	if c.err != nil && time.Until(c.expires) < minValidity {
		return "", c.err
	}
	return c.token, nil
}

// renew retries transient errors, unless the old token still works or the outage is already known.
func (c *tokenCache) renew(ctx context.Context) (string, time.Duration, error) {
	if time.Until(c.expires) >= minValidity || c.err != nil && time.Since(c.renewAt) < time.Minute {
		return c.fetch(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, renewalTimeout)
	defer cancel()
	deadline := time.Now().Add(tokenRetryWindow)
	for backoff := tokenRetryBackoff; ; backoff *= 2 {
		token, lifetime, err := c.fetch(ctx)
		failure, failed := errors.AsType[*TokenError](err)
		exhausted := backoff > tokenRetryBackoff && time.Until(deadline) < backoff
		if !failed || failure.Refused || exhausted || retry.Sleep(ctx, backoff) != nil {
			return token, lifetime, err
		}
	}
}
