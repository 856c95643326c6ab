package storage

import (
	"errors"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-storage/internal/object"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

const (
	// reportedFailures is how many passes must fail in a row: a healthy store fails some requests.
	reportedFailures = 3
	// readFailureAge ends the report of a read that nobody retries.
	readFailureAge = 5 * time.Minute
)

type readFailure struct {
	offset int64
	at     time.Time
	err    error
}

// RemoteError returns why the partition's background uploads and deletions keep failing, or else why
// a remote read has failed, or nil. A read's error ends when its offset is downloaded or deleted, or
// five minutes after the last attempt. It takes no lock and makes no call.
func (p *Partition) RemoteError() error {
	v := p.tier.current()
	if err := p.tier.passError.Load(); err != nil && (v.inUse || p.config.Load().Remote.Enabled) {
		return *err
	}
	if f := p.tier.reader.failure.Load(); f != nil && f.offset >= v.logStart && time.Since(f.at) < readFailureAge {
		return f.err
	}
	return nil
}

// reportFailedRead counts damage separately, because the requests that find it can all succeed.
func (r *remoteReader) reportFailedRead(offset int64, err error) {
	r.failure.Store(&readFailure{offset, time.Now(), err})
	if isDamagedObject(err) {
		r.p.engine.remote.store.metrics.requests.Add(r.tier.ctx, 1,
			metric.WithAttributes(attribute.String("operation", storeGet.name), attribute.String("outcome", "damaged")))
	}
}

func isDamagedObject(err error) bool {
	return errors.Is(err, object.ErrDamaged) || errors.Is(err, errMissingSegment) ||
		errors.Is(err, remote.ErrNotFound) || errors.Is(err, remote.ErrRange)
}

func (r *remoteReader) clearFailure(downloaded object.Block) {
	if f := r.failure.Load(); f != nil && downloaded.First <= f.offset && f.offset < downloaded.End {
		r.failure.CompareAndSwap(f, nil)
	}
}
