package remote_test

import (
	"context"
	"errors"
	"io"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestRetries(t *testing.T) {
	for name, c := range map[string]struct {
		err                error
		takes              time.Duration
		failures, attempts int
	}{
		"throttled": {remote.ErrThrottled, 0, 2, 3},
		"reset":     {syscall.ECONNRESET, 0, 1, 2},
		"outage":    {syscall.ECONNREFUSED, 0, 9, 5},
		"timeouts":  {syscall.ETIMEDOUT, 5 * time.Second, 9, 3},
		"final":     {remote.ErrKey, 0, 9, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			attempts, last := map[remotetest.Kind]int{}, map[remotetest.Kind]time.Time{}
			store := remote.WithRetries(remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), func(_ context.Context, op remotetest.Op) error {
				if op.After {
					return nil
				}
				if op.Apply != nil && time.Since(last[op.Kind]) < time.Second {
					t.Errorf("%s: %s is repeated within a second", name, op.Kind)
				}
				last[op.Kind] = time.Now()
				if attempts[op.Kind]++; attempts[op.Kind] > c.failures {
					return nil
				}
				time.Sleep(c.takes)
				return c.err
			}))
			errs := map[remotetest.Kind]error{remotetest.Put: put(t.Context(), store)}
			_, errs[remotetest.Get] = get(t.Context(), store)
			_, errs[remotetest.List] = store.List(t.Context(), "", "", 1)
			errs[remotetest.Delete] = store.Delete(t.Context(), key)
			want := c.err
			if c.attempts > c.failures {
				want = nil
			}
			for kind, err := range errs {
				if !errors.Is(err, want) || attempts[kind] != c.attempts {
					t.Errorf("%s, %s: %v after %d attempts", name, kind, err, attempts[kind])
				}
			}
		})
	}
}

// interrupting breaks each download after two bytes.
type interrupting struct{ remote.Store }

func (s interrupting) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	body, err := s.Store.Get(ctx, key, offset, min(length, 2))
	return io.NopCloser(io.MultiReader(body, iotest.ErrReader(syscall.ECONNRESET))), err
}

func TestInterruptedGetContinues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := remote.WithRetries(interrupting{remote.NewFS(vfs.NewMem(0))})
		put(t.Context(), store)
		if got, err := get(t.Context(), store); got != content || err != nil {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
