package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

var (
	errNoStore = errors.New("no remote store is configured")
	errSilent  = errors.New("the remote store did not answer in time")
)

// storeOperation is a kind of request, and how long one may go without progress.
type storeOperation struct {
	number  int
	name    string
	silence time.Duration
}

var (
	storePut    = storeOperation{0, "put", time.Minute}
	storeGet    = storeOperation{1, "get", 5 * time.Second}
	storeList   = storeOperation{2, "list", 20 * time.Second}
	storeDelete = storeOperation{3, "delete", 20 * time.Second}
)

type remoteMetrics struct {
	requests, bytes metric.Int64Counter
	duration        metric.Float64Histogram
	cacheSize       metric.Int64UpDownCounter
}

func (m *remoteMetrics) register(meter metric.Meter, seconds metric.HistogramOption) error {
	var errs [4]error
	m.requests, errs[0] = meter.Int64Counter("kaas.storage.remote.requests", metric.WithUnit("{request}"),
		metric.WithDescription("Requests to the remote store, by operation (put, get, list, delete) and outcome (ok, failed, canceled). "+
			"A read that finds a damaged or missing object adds the outcome damaged."))
	m.duration, errs[1] = meter.Float64Histogram("kaas.storage.remote.request.duration", metric.WithUnit("s"), seconds,
		metric.WithDescription("Time of a request to the remote store, including the transfer, by operation."))
	m.bytes, errs[2] = meter.Int64Counter("kaas.storage.remote.bytes", metric.WithUnit("By"),
		metric.WithDescription("Bytes sent to and received from the remote store, by operation: put or get."))
	m.cacheSize, errs[3] = meter.Int64UpDownCounter("kaas.storage.remote.cache.size", metric.WithUnit("By"),
		metric.WithDescription("Memory of the cache for remote reads, including what is reserved for requests in flight."))
	return errors.Join(errs[:]...)
}

// watchedStore adds timeouts and metrics to a store.
type watchedStore struct {
	store   remote.Store
	metrics *remoteMetrics

	mu     sync.Mutex
	failed [4]error // by operation
}

func (s *watchedStore) lastError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.failed[:]...)
}

func (s *watchedStore) Put(ctx context.Context, key string, body remote.Body) error {
	r := s.begin(ctx, storePut, key)
	r.body, body.Reader = io.NopCloser(body.Reader), r
	return r.end(s.store.Put(r.ctx, key, body))
}

func (s *watchedStore) Get(ctx context.Context, key string, offset, length int64) (_ io.ReadCloser, err error) {
	r := s.begin(ctx, storeGet, key)
	if r.body, err = s.store.Get(r.ctx, key, offset, length); err != nil {
		return nil, r.end(err)
	}
	return r, nil
}

func (s *watchedStore) List(ctx context.Context, prefix, after string, limit int) ([]remote.Object, error) {
	r := s.begin(ctx, storeList, prefix)
	page, err := s.store.List(r.ctx, prefix, after, limit)
	return page, r.end(err)
}

func (s *watchedStore) Delete(ctx context.Context, key string) error {
	r := s.begin(ctx, storeDelete, key)
	return r.end(s.store.Delete(r.ctx, key))
}

// storeRequest is one request, and the body that it sends or receives.
type storeRequest struct {
	store     *watchedStore
	operation storeOperation
	key       string
	ctx       context.Context
	cancel    context.CancelCauseFunc
	began     time.Time
	timer     *time.Timer

	body    io.ReadCloser
	bytes   int64
	readErr error
}

func (s *watchedStore) begin(ctx context.Context, operation storeOperation, key string) *storeRequest {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(operation.silence, func() { cancel(errSilent) })
	return &storeRequest{store: s, operation: operation, key: key, ctx: ctx, cancel: cancel, began: time.Now(), timer: timer}
}

func (r *storeRequest) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	r.bytes += int64(n)
	r.timer.Reset(r.operation.silence)
	if err != nil && !errors.Is(err, io.EOF) {
		err = r.explain(err)
		r.readErr = err
	}
	return n, err
}

func (r *storeRequest) Close() error {
	err := r.body.Close()
	return cmp.Or(r.end(r.readErr), err)
}

func (r *storeRequest) explain(err error) error {
	if err != nil && errors.Is(context.Cause(r.ctx), errSilent) {
		return fmt.Errorf("%s %s: %w (%v)", r.operation.name, r.key, errSilent, r.operation.silence)
	}
	return err
}

func (r *storeRequest) end(err error) error {
	r.timer.Stop()
	defer r.cancel(nil)
	s, outcome := r.store, "ok"
	if err = r.explain(err); err != nil {
		outcome = "failed"
	}
	if err != nil && errors.Is(r.ctx.Err(), context.Canceled) && !errors.Is(err, errSilent) {
		outcome = "canceled"
	} else {
		s.mu.Lock()
		s.failed[r.operation.number] = err
		s.mu.Unlock()
	}
	operation := attribute.String("operation", r.operation.name)
	s.metrics.requests.Add(r.ctx, 1, metric.WithAttributes(operation, attribute.String("outcome", outcome)))
	s.metrics.duration.Record(r.ctx, time.Since(r.began).Seconds(), metric.WithAttributes(operation))
	if r.bytes > 0 {
		s.metrics.bytes.Add(r.ctx, r.bytes, metric.WithAttributes(operation))
	}
	return err
}

func objectReader(ctx context.Context, store remote.Store, key string) func([]byte, int64) error {
	return func(p []byte, position int64) error {
		return remote.ReadAt(ctx, store, key, p, position)
	}
}
