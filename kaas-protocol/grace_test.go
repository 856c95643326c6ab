package protocol

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestGrace(t *testing.T) {
	const grace = 2 * time.Second
	for name, test := range map[string]struct{ serverStops, want time.Duration }{
		"the client leaves":     {time.Hour, grace},
		"then the server stops": {time.Second, time.Second},
		"the server stops":      {0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server, stop := context.WithTimeout(t.Context(), test.serverStops)
				defer stop()
				connection, end := context.WithCancelCause(t.Context())
				ctx, release := withGrace(connection, grace, server.Done())
				defer release()
				ended := time.Now()
				end(errClientGone)
				<-ctx.Done()
				if got := time.Since(ended); got != test.want || !errors.Is(context.Cause(ctx), errClientGone) {
					t.Errorf("the context ended after %v with %v, want %v", got, context.Cause(ctx), test.want)
				}
			})
		})
	}
}
