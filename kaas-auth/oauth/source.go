package oauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/rs/zerolog"
)

const (
	defaultRefresh   = time.Hour
	retryAfter       = 10 * time.Second // a failure, when no client waits
	minFetchInterval = time.Second      // between two fetches, even if clients wait
	fetchTimeout     = 10 * time.Second
	keyWaitTimeout   = 2 * (fetchTimeout + minFetchInterval) // of an authentication: a fetch and its retry
)

// source has the keys of one issuer.
type source struct {
	issuer  Issuer
	client  *http.Client
	refresh time.Duration
	logger  zerolog.Logger
	wanted  chan struct{} // holds one when a client waits for a fetch

	mu      sync.Mutex
	keys    []jose.JSONWebKey
	dropped []droppedKey  // already logged
	failure error         // of the last fetch
	warned  bool          // of the failure
	fetched chan struct{} // closed when the next fetch has ended, and replaced
}

func newSource(issuer Issuer, options KeysOptions) *source {
	client := http.Client{}
	if options.Client != nil {
		client = *options.Client
	}
	client.CheckRedirect = issuer.checkRedirect
	return &source{
		issuer:  issuer,
		client:  &client,
		refresh: cmp.Or(options.Refresh, defaultRefresh),
		logger:  options.Logger.With().Str("issuer", issuer.URL).Logger(),
		wanted:  make(chan struct{}, 1),
		failure: errors.New("they have not been fetched yet"),
		fetched: make(chan struct{}),
	}
}

func (s *source) run(ctx context.Context) {
	next := time.NewTimer(0)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-next.C:
		case <-s.wanted:
		}
		set, err := s.fetch(ctx)
		if ctx.Err() != nil {
			return
		}
		s.publish(set, err)
		interval := s.refresh
		if err != nil {
			interval = min(interval, retryAfter)
		}
		next.Reset(max(interval, minFetchInterval))
		select {
		case <-ctx.Done():
			return
		case <-time.After(minFetchInterval):
		}
	}
}

// publish ends the wait of all who wanted this fetch.
func (s *source) publish(set keySet, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil && !s.warned {
		s.logger.Warn().Err(err).Int("old_keys", len(s.keys)).Msg("cannot fetch the keys of a token issuer")
	}
	if err == nil && s.failure != nil {
		s.logger.Info().Int("keys", len(set.keys)).Msg("fetched the keys of a token issuer")
	}
	if err == nil {
		for _, key := range set.dropped {
			if !slices.Contains(s.dropped, key) {
				s.logger.Warn().Str("kid", key.id).Str("reason", key.reason).Msg("dropped a key of a token issuer")
			}
		}
		s.keys, s.dropped = set.keys, set.dropped
	}
	s.failure, s.warned = err, err != nil
	select {
	case <-s.wanted:
	default:
	}
	close(s.fetched)
	s.fetched = make(chan struct{})
}

// find returns the keys with an id, all keys for an empty one. If there are none it waits for the
// next fetch, and for one more if that fails. Then no keys and no error mean that the issuer does
// not know the id.
func (s *source) find(ctx context.Context, id string) ([]jose.JSONWebKey, error) {
	deadline := time.Now().Add(keyWaitTimeout)
	found, err := s.findBefore(ctx, id, deadline)
	if err != nil { // Java's clients do not retry a failed authentication
		if again, retryErr := s.findBefore(ctx, id, deadline); retryErr == nil {
			return again, nil
		}
	}
	return found, err
}

func (s *source) findBefore(ctx context.Context, id string, deadline time.Time) ([]jose.JSONWebKey, error) {
	s.mu.Lock()
	found, fetched := s.matching(id), s.fetched
	if len(found) == 0 {
		select {
		case s.wanted <- struct{}{}:
		default:
		}
	}
	s.mu.Unlock()
	if len(found) > 0 {
		return found, nil
	}

	ctx, cancel := context.WithDeadlineCause(ctx, deadline, errors.New("timed out waiting for the issuer's keys"))
	defer cancel()
	select {
	case <-fetched:
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for the keys of issuer %q: %w", s.issuer.URL, context.Cause(ctx))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if found = s.matching(id); len(found) == 0 && s.failure != nil {
		return nil, fmt.Errorf("fetch the keys of issuer %q: %w", s.issuer.URL, s.failure)
	}
	return found, nil
}

func (s *source) matching(id string) []jose.JSONWebKey {
	if id == "" {
		return s.keys
	}
	var found []jose.JSONWebKey
	for _, key := range s.keys {
		if key.KeyID == id {
			found = append(found, key)
		}
	}
	return found
}
