// Package stalls checks that a cluster lists a problem whenever a client has made no progress for a
// minute.
package stalls

import (
	"sync/atomic"
	"time"
)

// Limit is how long a client may wait without a listed problem.
const Limit = time.Minute

// Judge watches the operations of clients. It is safe for concurrent use.
type Judge struct {
	// Listed reports whether an operator would be shown a problem now.
	Listed func() bool
	Errorf func(format string, arguments ...any)

	judged atomic.Int64
}

// Watch begins an operation, with all its retries. Call done once, when it has succeeded.
func (j *Judge) Watch(operation string) (done func()) {
	var ended atomic.Bool
	checked := make(chan struct{})
	timer := time.AfterFunc(Limit, func() {
		defer close(checked)
		if j.judged.Add(1); !j.Listed() && !ended.Load() {
			j.Errorf("no problem is listed, although a client has waited for %v: %s", Limit, operation)
		}
	})
	return func() {
		if ended.Store(true); !timer.Stop() {
			<-checked
		}
	}
}

// Judged counts the operations that have reached the limit.
func (j *Judge) Judged() int64 { return j.judged.Load() }
