package main

import (
	"net/http"
	"time"
)

// retryingReads repeats a GET for about three seconds after a network or server error. client-go
// repeats one only after a broken connection or a Retry-After header.
type retryingReads struct{ next http.RoundTripper }

func (r retryingReads) RoundTrip(request *http.Request) (*http.Response, error) {
	for backoff := 200 * time.Millisecond; ; backoff *= 2 {
		response, err := r.next.RoundTrip(request)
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
