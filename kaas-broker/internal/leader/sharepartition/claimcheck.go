package sharepartition

import (
	"cmp"
	"context"
	"time"
)

const (
	// maxClaimAge bounds how long a replaced leader delivers records that its successor has finished.
	maxClaimAge = time.Second
	// maxCheckWait is how long a claim check delays the other partitions of a fetch.
	maxCheckWait = 100 * time.Millisecond
	// maxSlowCheckWait replaces it after a slow check whose result has expired unused.
	maxSlowCheckWait = 2 * time.Second
)

type checkResult struct {
	err   error
	ended time.Time
	took  time.Duration
}

// checkClaim returns ErrPending while a slow check continues in the background. A later call uses its
// result: on a slow file server, a check of its own would never end in time.
func (p *Partition) checkClaim(ctx context.Context) error {
	log, wait := p.source.Log, maxCheckWait
	if p.slowCheck != nil {
		select {
		case result := <-p.slowCheck:
			p.slowCheck = nil
			if time.Since(result.ended) < maxClaimAge {
				return cmp.Or(result.err, log.Err())
			}
			// The consumer is too slow for a background check, and would never get this partition.
			wait = min(2*result.took, maxSlowCheckWait)
		default:
			return ErrPending
		}
	}
	began := time.Now()
	notBefore := began.Add(-maxClaimAge)
	limited, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if err := log.Confirm(limited, notBefore); err == nil || limited.Err() == nil {
		return err
	}
	result := make(chan checkResult, 1)
	p.slowCheck = result
	go func() { // ends with the leadership, which a check that hangs ends too
		err := log.Confirm(context.WithoutCancel(ctx), notBefore)
		result <- checkResult{err, time.Now(), time.Since(began)}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.wakeLocked()
	}()
	return ErrPending
}
