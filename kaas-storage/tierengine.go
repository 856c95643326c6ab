package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"golang.org/x/sync/semaphore"

	"github.com/kaas-rs/kaas/kaas-storage/internal/pace"
	"github.com/kaas-rs/kaas/kaas-storage/internal/rangecache"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// Tiered storage uploads closed segments to a remote store, and reads them from there once the
// local files are gone. This file has what all partitions of an engine share for that: the options,
// the caches and limits (remoteTier), and a wrapper that gives each request to the store a timeout
// and metrics (watchedStore). The work of one partition begins in tier.go.

// RemoteOptions configure tiered storage for an engine. A partition uses it with
// TakeOptions.RemotePrefix and Config.Remote.
type RemoteOptions struct {
	// Store holds the remote segments. If it is nil, nothing is uploaded or deleted there, and reads
	// of records that only the store has fail with ErrRemote.
	Store remote.Store
	// Owner reports whether the engine may upload, expire and delete objects, and apply local
	// retention now. It must be false on a copy of the volume, which would delete the original's
	// objects. It must not block. nil means always.
	Owner func() bool
	// Verify checks that Store still leads to the right bucket or directory. The engine calls it
	// after each upload, and between a listing and the deletions that rely on it. Otherwise it
	// could give up local records whose copy went elsewhere, or delete another store's objects. It
	// must not return the result of an earlier check. nil means that Store is always right.
	Verify func(ctx context.Context) error
	// CacheBytes bounds the memory of remote reads. Zero means 128 MiB.
	CacheBytes int64
	// TaskInterval is the longest time between two passes over a partition; see Partition.Tier. Zero
	// means 30 s, negative means never [remote.log.manager.task.interval.ms].
	TaskInterval time.Duration
	// Copiers is how many partitions upload or delete at once. Zero means 10
	// [remote.log.manager.copier.thread.pool.size].
	Copiers int
	// CopyBytesPerSecond bounds the average rate of all uploads. Zero means no limit
	// [remote.log.manager.copy.max.bytes.per.second].
	CopyBytesPerSecond int64
	// CopyMaxAge starts an upload when a record has waited that long; see Partition.CopyAge. Zero
	// means no limit.
	CopyMaxAge time.Duration
	// DeleteDelay keeps an object for that long after the log start has passed its records, so that a
	// backup of the volume can still use it. It may stay a thirtieth longer. Zero deletes it at once,
	// also if an earlier delay has kept it.
	DeleteDelay time.Duration
}

const (
	// copierShares is the size of the semaphore of copiers. Each copier acquires an equal share of
	// it, such as a tenth for ten copiers. A semaphore cannot be resized, so SetRemoteLimits changes
	// their number by changing the share.
	copierShares = 1 << 30
	// metadataLoads bounds the listings and indexes that are in flight, and so their memory.
	metadataLoads = 64
	// copyBurst bounds the credit that builds up while nothing is uploaded, as a time at the full
	// rate. It must exceed the second after which a throttled partition tries again, or some of the
	// rate would go unused.
	copyBurst = 2 * time.Second
)

// These are the defaults of RemoteOptions.
const (
	defaultRemoteCacheBytes = 128 << 20
	defaultTaskInterval     = 30 * time.Second
	defaultCopiers          = 10
)

// remoteTier is what the partitions of an engine share for tiered storage.
type remoteTier struct {
	options RemoteOptions
	store   *watchedStore // nil without a store
	// blocks caches records. Indexes and listings have a cache of their own, metadata, so that
	// records do not evict them.
	blocks, metadata *rangecache.Cache
	// See copierShares and metadataLoads.
	copiers, metadataPermits *semaphore.Weighted
	// hashing has a token for each upload that computes checksums. Uploads get half of the cores for
	// that, or the broker's requests would queue behind all copiers. No token is held during I/O.
	hashing chan struct{}
	pinned  atomic.Int64 // bytes of blocks that readers still use, and that cannot be evicted
	delay   atomic.Int64 // see deleteDelay

	// NewEngine sets share and rate through SetRemoteLimits.
	mu     sync.Mutex
	share  int64       // one copier's part of copierShares
	rate   float64     // the limit of all uploads, in bytes per second
	credit pace.Bucket // of bytes, for rate
}

func newRemoteTier(o RemoteOptions, m *remoteMetrics) *remoteTier {
	o.CacheBytes = cmp.Or(max(o.CacheBytes, 0), defaultRemoteCacheBytes)
	o.TaskInterval = cmp.Or(o.TaskInterval, defaultTaskInterval)
	resized := func(delta int64) { m.cacheSize.Add(context.Background(), delta) }
	metadataBytes := o.CacheBytes / 8
	readAheadBytes := o.CacheBytes / 2 // the most that read-ahead may take of the cache of blocks
	r := &remoteTier{
		options:         o,
		blocks:          rangecache.New(o.CacheBytes-metadataBytes, readAheadBytes, resized),
		metadata:        rangecache.New(metadataBytes, 0, resized),
		copiers:         semaphore.NewWeighted(copierShares),
		metadataPermits: semaphore.NewWeighted(metadataLoads),
		hashing:         make(chan struct{}, max(runtime.GOMAXPROCS(0)/2, 1)),
	}
	r.delay.Store(int64(o.DeleteDelay))
	if o.Store != nil {
		r.store = &watchedStore{store: o.Store, metrics: m}
	}
	return r
}

// SetRemoteLimits changes RemoteOptions.Copiers and RemoteOptions.CopyBytesPerSecond at run time.
func (e *Engine) SetRemoteLimits(copiers int, bytesPerSecond int64) {
	r := e.remote
	r.mu.Lock()
	defer r.mu.Unlock()
	r.share = copierShares / int64(cmp.Or(max(copiers, 0), defaultCopiers))
	r.rate = float64(bytesPerSecond)
}

// SetRemoteDeleteDelay changes RemoteOptions.DeleteDelay at run time.
func (e *Engine) SetRemoteDeleteDelay(delay time.Duration) { e.remote.delay.Store(int64(delay)) }

func (r *remoteTier) deleteDelay() time.Duration { return time.Duration(r.delay.Load()) }

// RemoteStore returns RemoteOptions.Store with the engine's timeouts, retries and metrics, or nil.
func (e *Engine) RemoteStore() remote.Store {
	if e.remote.store == nil {
		return nil
	}
	return remote.WithRetries(e.remote.store)
}

// RemoteError returns nil unless the latest put, get, list or delete has failed. Each of the four
// is remembered separately, so that a successful read does not hide failing uploads.
func (e *Engine) RemoteError() error {
	if e.remote.store == nil {
		return nil
	}
	return e.remote.store.lastError()
}

// enterCopier waits until fewer than RemoteOptions.Copiers partitions are uploading or deleting.
// The caller then counts as one of them until it calls leave or ctx ends. The end of ctx is enough
// because a volume that hangs could keep the caller from ever calling leave.
func (r *remoteTier) enterCopier(ctx context.Context) (leave func(), err error) {
	r.mu.Lock()
	share := r.share
	r.mu.Unlock()
	if err := r.copiers.Acquire(ctx, share); err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { r.copiers.Release(share) })
	return func() {
		if stop() {
			r.copiers.Release(share)
		}
	}, nil
}

// admitUpload reports whether an upload of size bytes may begin. If so, it charges the whole size
// at once, and later uploads are refused until that debt is paid. As in Kafka, the limit thus
// delays whole segments and never slows one down, because a store closes a connection that is too
// slow.
func (r *remoteTier) admitUpload(size int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.rate <= 0 {
		return true
	}
	if r.credit.Refill(r.rate, r.rate*copyBurst.Seconds()) < 0 {
		return false
	}
	r.credit.Spend(float64(size))
	return true
}

var (
	errNoStore      = errors.New("no remote store is configured")
	errStoreTimeout = errors.New("the remote store did not answer in time")
)

// storeOperation is a kind of request, and how long one may go without progress.
type storeOperation struct {
	number  int // its index in watchedStore.failed
	name    string
	timeout time.Duration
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
	failed [4]error // the result of the last request, by storeOperation.number
}

func (s *watchedStore) lastError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.failed[:]...)
}

func (s *watchedStore) Put(ctx context.Context, key string, body remote.Body) error {
	r := s.begin(ctx, storePut, key)
	// The store reads the body through r, which counts the bytes and restarts the timeout.
	r.body = io.NopCloser(body.Reader)
	body.Reader = r
	return r.end(s.store.Put(r.ctx, key, body))
}

func (s *watchedStore) Get(ctx context.Context, key string, offset, length int64) (_ io.ReadCloser, err error) {
	r := s.begin(ctx, storeGet, key)
	r.body, err = s.store.Get(r.ctx, key, offset, length)
	if err != nil {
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

// storeRequest is one request, and the body that it sends or receives. Each Read of the body
// restarts the timeout. A get ends when its caller closes the body, and any other request when the
// store returns.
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
	timer := time.AfterFunc(operation.timeout, func() { cancel(errStoreTimeout) })
	return &storeRequest{store: s, operation: operation, key: key, ctx: ctx, cancel: cancel, began: time.Now(), timer: timer}
}

func (r *storeRequest) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	r.bytes += int64(n)
	r.timer.Reset(r.operation.timeout)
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

// explain replaces the error of a request that its timer has canceled, which would otherwise look
// like a cancellation by the caller.
func (r *storeRequest) explain(err error) error {
	if err != nil && errors.Is(context.Cause(r.ctx), errStoreTimeout) {
		return fmt.Errorf("%s %s: %w (%v)", r.operation.name, r.key, errStoreTimeout, r.operation.timeout)
	}
	return err
}

// end records the outcome of the request, and returns its error. A request that the caller has
// canceled says nothing about the store, so it leaves the last error as it is.
func (r *storeRequest) end(err error) error {
	r.timer.Stop()
	defer r.cancel(nil)
	s := r.store
	outcome := "ok"
	if err = r.explain(err); err != nil {
		outcome = "failed"
	}
	if err != nil && errors.Is(r.ctx.Err(), context.Canceled) && !errors.Is(err, errStoreTimeout) {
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
