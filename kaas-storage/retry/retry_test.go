package retry_test

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

func TestDelaysDoubleUpToTheLimit(t *testing.T) {
	for _, c := range []struct {
		initial, limit time.Duration
		want           []time.Duration
	}{
		{1, 30, []time.Duration{1, 2, 4, 8, 16, 30, 30}},
		{2, 5, []time.Duration{2, 4, 5}},
		{9, 5, []time.Duration{5, 5}},
		{0, 5, []time.Duration{0, 0}},
		{1 << 61, math.MaxInt64, []time.Duration{1 << 61, 1 << 62, math.MaxInt64, math.MaxInt64}},
	} {
		backoff := retry.Backoff{Initial: c.initial, Max: c.limit}
		for range 2 {
			for i, want := range c.want {
				next, delay := backoff.Next(), retry.Delay(c.initial, c.limit, i+1)
				if next != want || delay != want {
					t.Errorf("%d to %d, failure %d: Next %d, Delay %d, want %d", c.initial, c.limit, i+1, next, delay, want)
				}
			}
			backoff.Reset()
		}
		for failures, want := range map[int]time.Duration{-1: c.want[0], 0: c.want[0], math.MaxInt: c.want[len(c.want)-1]} {
			if got := retry.Delay(c.initial, c.limit, failures); got != want {
				t.Errorf("%d to %d, %d failures: %d, want %d", c.initial, c.limit, failures, got, want)
			}
		}
	}
}

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cause, began := errors.New("shutting down"), time.Now()
		ctx, cancel := context.WithTimeoutCause(t.Context(), 90*time.Second, cause)
		defer cancel()
		if err := retry.Sleep(ctx, time.Minute); err != nil || time.Since(began) != time.Minute {
			t.Errorf("a full sleep: %v after %v", err, time.Since(began))
		}
		if err := retry.Sleep(ctx, time.Minute); !errors.Is(err, cause) || time.Since(began) != 90*time.Second {
			t.Errorf("an interrupted sleep: %v after %v", err, time.Since(began))
		}
		for range 100 { // the timer and the context are both ready
			if err := retry.Sleep(ctx, 0); !errors.Is(err, cause) {
				t.Fatalf("after the context has ended: %v", err)
			}
		}
	})
}
