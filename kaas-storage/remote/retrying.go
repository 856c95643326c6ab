package remote

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	maxAttempts = 5
	// retryWindow ends the retries of slow failures, such as timeouts.
	retryWindow = 12 * time.Second
	// readBackoff lets a Fetch report an outage within its default wait of 500 ms.
	readBackoff      = 25 * time.Millisecond
	throttledBackoff = 200 * time.Millisecond
	// writeBackoff is longer because some stores allow only one write a second for a key.
	writeBackoff = time.Second
)

// WithRetries returns a store that tries each call up to five times, with backoff, and gives up at
// the first failure after 12 seconds. An interrupted Get continues where it stopped. A Put is
// repeated only if its body is an [io.Seeker], like that of [Bytes].
//
// The log engine does this itself, so give it the store without retries.
func WithRetries(store Store) Store { return retrying{store} }

type retrying struct{ store Store }

func (s retrying) Put(ctx context.Context, key string, body Body) error {
	seeker, repeatable := body.Reader.(io.Seeker)
	if !repeatable {
		return s.store.Put(ctx, key, body)
	}
	start, err := seeker.Seek(0, io.SeekCurrent)
	if err != nil {
		return s.store.Put(ctx, key, body) // a pipe
	}
	return repeat(ctx, writeBackoff, func() error {
		if _, err := seeker.Seek(start, io.SeekStart); err != nil {
			return err
		}
		return s.store.Put(ctx, key, body)
	})
}

func (s retrying) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	r := &resumingReader{ctx: ctx, store: s.store, key: key, offset: offset, left: length}
	if err := repeat(ctx, readBackoff, r.open); err != nil {
		return nil, err
	}
	return r, nil
}

func (s retrying) List(ctx context.Context, prefix, after string, limit int) (page []Object, err error) {
	err = repeat(ctx, readBackoff, func() (err error) {
		page, err = s.store.List(ctx, prefix, after, limit)
		return err
	})
	return page, err
}

func (s retrying) Delete(ctx context.Context, key string) error {
	return repeat(ctx, writeBackoff, func() error { return s.store.Delete(ctx, key) })
}

// repeat returns the error of the last attempt.
func repeat(ctx context.Context, backoff time.Duration, call func() error) error {
	began := time.Now()
	for attempt := 1; ; attempt++ {
		err := call()
		if err == nil || isFinal(err) || attempt == maxAttempts || time.Since(began) > retryWindow {
			return err
		}
		if errors.Is(err, ErrThrottled) {
			backoff = max(backoff, throttledBackoff)
		}
		delay := retry.Delay(backoff, writeBackoff, attempt)
		if retry.Sleep(ctx, delay+rand.N(delay/4)) != nil {
			return err
		}
	}
}

func isFinal(err error) bool {
	final := []error{ErrNotFound, ErrRange, ErrChecksum, ErrKey, context.Canceled}
	return slices.ContainsFunc(final, func(target error) bool { return errors.Is(err, target) })
}

// resumingReader requests the rest of its range after a failed read. Objects never change, so the
// parts fit together.
type resumingReader struct {
	ctx          context.Context
	store        Store
	key          string
	offset, left int64
	body         io.ReadCloser // nil after a failure
}

func (r *resumingReader) open() error {
	if r.body != nil {
		return nil
	}
	body, err := r.store.Get(r.ctx, r.key, r.offset, r.left)
	if err == nil {
		r.body = body
	}
	return err
}

func (r *resumingReader) Read(p []byte) (n int, err error) {
	if r.left == 0 {
		return 0, io.EOF
	}
	err = repeat(r.ctx, readBackoff, func() (err error) {
		if err := r.open(); err != nil {
			return err
		}
		n, err = r.body.Read(p)
		r.offset, r.left = r.offset+int64(n), r.left-int64(n)
		if err != nil {
			_ = r.Close() // the read's error counts
		}
		if n == 0 {
			return err
		}
		return nil
	})
	return n, err
}

func (r *resumingReader) Close() error {
	body := r.body
	r.body = nil
	if body == nil {
		return nil
	}
	return body.Close()
}
