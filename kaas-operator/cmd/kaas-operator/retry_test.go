package main

import (
	"net/http"
	"syscall"
	"testing"
	"testing/synctest"
)

// scriptedServer answers with its statuses in turn. 0 refuses the connection, and 1 hangs.
type scriptedServer []int

func (s *scriptedServer) RoundTrip(request *http.Request) (*http.Response, error) {
	status := (*s)[0]
	if *s = (*s)[1:]; status == 0 {
		return nil, syscall.ECONNREFUSED
	}
	if status == 1 {
		<-request.Context().Done()
		return nil, request.Context().Err()
	}
	return &http.Response{StatusCode: status, Body: http.NoBody}, nil
}

func TestReadsAreRetriedAfterTransientErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for want, server := range map[int]scriptedServer{200: {1, 0, 500, 429, 200}, 403: {403, 200}, 503: {503, 503, 503, 503, 503, 200}} {
			response, err := retryingReads{&server}.RoundTrip(&http.Request{Method: http.MethodGet})
			if err != nil || response.StatusCode != want {
				t.Errorf("%+v, %v, want status %d", response, err, want)
			}
		}
	})
}
