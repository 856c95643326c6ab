package api

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// maxConfirmedAge is how old the claim check behind a response without records may be.
	maxConfirmedAge = time.Second
	// maxConfirmWait is how long that response waits while no check ends. A client may leave out
	// the partitions whose records it still holds, and cannot ask for them meanwhile.
	maxConfirmWait = 2 * time.Second
	// maxRefusalWait is how long records wait for the check behind another partition's refusal.
	maxRefusalWait = 500 * time.Millisecond
)

// confirm waits for recent claim checks, or a replaced leader would send empty responses forever.
// In a response without records, the check of a refusal must have begun during the poll. While a
// check hangs, it keeps looking for records of the other partitions. It returns the last result.
func (p *longPoll) confirm(ctx context.Context, result passResult, pass passFunc, claims claimsFunc) passResult {
	recent, immediate := time.Now().Add(-maxConfirmedAge), endedContext(ctx)
	// check counts the checks that outlast ctx, and gives their partitions the error unconfirmed.
	check := func(ctx context.Context, unconfirmed error) (running int) {
		claims(func(log *storage.Partition, answer error) error {
			if isHarmless(answer) || answer == nil && result.records {
				return nil
			}
			notBefore := recent
			if answer != nil && !result.records {
				notBefore = p.began
			}
			err := log.Confirm(ctx, notBefore)
			if err != nil && errors.Is(err, context.Cause(ctx)) {
				running, err = running+1, unconfirmed
			}
			return err
		})
		return running
	}
	// A check may also end during a pass, so progress is judged against the previous round.
	progress, previous := time.Now(), check(immediate, nil)
	for running := previous; running > 0; running = check(immediate, nil) {
		limited, cancel := context.WithTimeout(ctx, maxLoadWait)
		resume := worktime.Pause(ctx)
		left := check(limited, nil)
		resume()
		cancel()
		if left == 0 {
			return result
		}
		if left < max(running, previous) {
			progress = time.Now()
		}
		previous = left
		if result.records || ctx.Err() != nil || time.Since(progress) >= maxConfirmWait {
			check(immediate, kerr.NotLeaderForPartition)
			return result
		}
		result = p.read(ctx, pass)
	}
	return result
}
