package clientconfig

import (
	"context"
	"time"
)

const (
	// A token is renewed after four fifths of its lifetime, as in Java, and at least renewalMargin
	// before it expires. So a client that re-authenticates near the end of its session has a new
	// one.
	renewalMargin = 10 * time.Second
	// minValidity exceeds the second that brokers demand between two authentications.
	minValidity = 3 * time.Second
	// tokenBackoff is the least time between two requests to a token endpoint.
	tokenBackoff = time.Second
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
		token, lifetime, err := c.fetch(ctx)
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
