package remotestore

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// idleTimeout ends a request early enough for remote.WithRetries to repeat it.
const idleTimeout = 10 * time.Second

var errIdle = errors.New("a request to the remote store timed out")

// WithRetries is remote.WithRetries for commands, which lack the log engine's timeouts. It also
// repeats a request that makes no progress.
func WithRetries(store remote.Store) remote.Store {
	return remote.WithRetries(&timedStore{store: store})
}

type timedStore struct {
	store remote.Store
	slow  atomic.Bool // after one timeout, requests get longer, so that a slow store still works
}

func (s *timedStore) Put(ctx context.Context, key string, body remote.Body) error {
	r := s.begin(ctx)
	defer r.end()
	r.body, body.Reader = io.NopCloser(body.Reader), r
	return r.explain(s.store.Put(r.ctx, key, body))
}

func (s *timedStore) Get(ctx context.Context, key string, offset, length int64) (_ io.ReadCloser, err error) {
	r := s.begin(ctx)
	if r.body, err = s.store.Get(r.ctx, key, offset, length); err != nil {
		defer r.end()
		return nil, r.explain(err)
	}
	return r, nil
}

func (s *timedStore) List(ctx context.Context, prefix, after string, limit int) ([]remote.Object, error) {
	r := s.begin(ctx)
	defer r.end()
	page, err := s.store.List(r.ctx, prefix, after, limit)
	return page, r.explain(err)
}

func (s *timedStore) Delete(ctx context.Context, key string) error {
	r := s.begin(ctx)
	defer r.end()
	return r.explain(s.store.Delete(r.ctx, key))
}

// timedRequest is one request, with the body that it sends or receives.
type timedRequest struct {
	ctx     context.Context
	cancel  context.CancelCauseFunc
	timeout time.Duration
	timer   *time.Timer
	body    io.ReadCloser
}

func (s *timedStore) begin(ctx context.Context) *timedRequest {
	ctx, cancel := context.WithCancelCause(ctx)
	r := &timedRequest{ctx: ctx, cancel: cancel, timeout: idleTimeout}
	if s.slow.Load() {
		r.timeout = 5 * time.Minute
	}
	r.timer = time.AfterFunc(r.timeout, func() {
		s.slow.Store(true)
		cancel(errIdle)
	})
	return r
}

func (r *timedRequest) Read(p []byte) (int, error) {
	r.timer.Reset(r.timeout)
	n, err := r.body.Read(p)
	return n, r.explain(err)
}

func (r *timedRequest) Close() error {
	defer r.end()
	return r.body.Close()
}

func (r *timedRequest) end() {
	r.timer.Stop()
	r.cancel(nil)
}

// explain tells a timeout from a cancellation, which is not retried.
func (r *timedRequest) explain(err error) error {
	if errors.Is(err, context.Canceled) {
		return cmp.Or(context.Cause(r.ctx), err)
	}
	return err
}
