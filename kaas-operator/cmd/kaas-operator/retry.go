package main

import (
	"context"
	"net/http"
	"time"
)

// firstTimeout leaves most of a call's time for the retry of a request that gets no response.
const firstTimeout = 15 * time.Second

// retryingReads repeats a GET for about three seconds after a network or server error. client-go
// repeats one only after a broken connection or a Retry-After header.
type retryingReads struct{ next http.RoundTripper }

func (r retryingReads) RoundTrip(request *http.Request) (*http.Response, error) {
	send := r.sendFirst
	for backoff := 200 * time.Millisecond; ; backoff *= 2 {
		response, err := send(request)
		send = r.next.RoundTrip
		transient := err != nil || response.Header.Get("Retry-After") == "" &&
			(response.StatusCode >= http.StatusInternalServerError || response.StatusCode == http.StatusTooManyRequests)
		if !transient || request.Method != http.MethodGet || backoff > 2*time.Second {
			return response, err
		}
		select {
		case <-request.Context().Done():
			return response, err
		case <-time.After(backoff):
		}
		if err == nil {
			_ = response.Body.Close()
		}
	}
}

// sendFirst limits only the wait for the headers, because the caller reads the body.
func (r retryingReads) sendFirst(request *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(request.Context())
	defer time.AfterFunc(firstTimeout, cancel).Stop()
	return r.next.RoundTrip(request.WithContext(ctx))
}
