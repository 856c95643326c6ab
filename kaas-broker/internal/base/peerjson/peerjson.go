// Package peerjson exchanges JSON documents with other brokers on their peer ports.
package peerjson

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	timeout  = 3 * time.Second
	maxBytes = 64 << 20
)

// Why a broker has not answered. Each text follows "broker N".
var (
	ErrNotServed   = errors.New("does not serve this document")
	ErrStarting    = errors.New("is starting or stopping")
	ErrTimeout     = errors.New("did not answer in time")
	ErrUnreachable = errors.New("cannot be reached")
)

// Answer is one broker's document, or why there is none.
type Answer[T any] struct {
	Broker assignment.Broker
	Value  T
	Err    error
}

// GetAll asks each broker that is neither self nor fenced, which takes three seconds at most. The
// answers are in the order of brokers. client is not used in a cluster of one.
func GetAll[T any](ctx context.Context, client *http.Client, self int32, brokers []assignment.Broker, path string) []Answer[T] {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var answers []Answer[T]
	for _, b := range brokers {
		if b.ID != self && b.State != assignment.Fenced {
			answers = append(answers, Answer[T]{Broker: b})
		}
	}
	var requests sync.WaitGroup
	for i := range answers {
		a := &answers[i]
		requests.Go(func() {
			var value T
			if a.Err = exchange(ctx, client, http.MethodGet, a.Broker.Peer, path, nil, &value); a.Err == nil {
				a.Value = value
			} else if ctx.Err() != nil {
				a.Err = ErrTimeout
			}
		})
	}
	requests.Wait()
	return answers
}

func exchange(ctx context.Context, client *http.Client, method, address, path string, body io.Reader, into any) error {
	request, err := http.NewRequestWithContext(ctx, method, "https://"+address+path, body)
	if err != nil {
		return fmt.Errorf("has an invalid peer address: %w", err)
	}
	response, err := client.Do(request)
	if err != nil {
		return fmt.Errorf("%w at %s", ErrUnreachable, address)
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
	case http.StatusNotFound:
		return ErrNotServed
	case http.StatusServiceUnavailable:
		return ErrStarting
	default:
		return fmt.Errorf("answered %s", response.Status)
	}
	if err := json.NewDecoder(io.LimitReader(response.Body, maxBytes)).Decode(into); err != nil {
		return fmt.Errorf("sent a malformed response: %w", err)
	}
	return nil
}
