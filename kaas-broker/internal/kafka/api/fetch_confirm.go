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
	// the partitions whose records it still buffers, and cannot ask for them meanwhile.
	maxConfirmWait = 2 * time.Second
	// maxRefusalWait is how long records wait for the check behind another partition's refusal.
	maxRefusalWait = 500 * time.Millisecond
)

// confirm checks the claims that a response relies on. Records need no check, because they never
// change. But a replaced leader would send empty responses forever, and its refusals can reset a
// consumer's position. So each partition needs a check that began:
//
//	                       no records in the response   records in the response
//	without an error       within maxConfirmedAge       (no check)
//	with a refusal         during this poll             during this poll
//
// A refusal beside records is confirmed in two steps, because no single timeout suits it. A short
// one would never let a slow volume reset a busy consumer, and a long one would delay healthy
// partitions in every response while a volume hangs. So awaitChecks first waits only maxLoadWait,
// but accepts a check within maxConfirmedAge, such as the one that the previous request has
// started. A partition that has none gets NOT_LEADER_OR_FOLLOWER. The volumes of the others
// evidently respond, so confirmRefusals may then wait up to maxRefusalWait for the check that their
// refusals need.
func (p *longPoll) confirm(ctx context.Context, result passResult, pass passFunc, claims claimsFunc) {
	if !result.records || result.refuses {
		result = p.awaitChecks(ctx, result, pass, claims)
	}
	if result.records && result.refuses {
		confirmRefusals(ctx, p.began, time.Now().Add(maxRefusalWait), claims)
	}
}

// awaitChecks waits for the claim checks of a response, in rounds of maxLoadWait. A response with
// records gets one round. One without waits until no check has ended for maxConfirmWait, and looks
// for records of the other partitions between the rounds. It returns the result of the last pass.
func (p *longPoll) awaitChecks(ctx context.Context, result passResult, pass passFunc, claims claimsFunc) passResult {
	recent := time.Now().Add(-maxConfirmedAge)
	immediate := endedContext(ctx)
	// check starts the missing checks, and waits for them until ctx ends. It counts those that are
	// still running then, and gives their partitions the error unconfirmed, unless that is nil.
	check := func(ctx context.Context, unconfirmed error) (running int) {
		claims(func(log *storage.Partition, answer error) error {
			if isHarmless(answer) || (answer == nil && result.records) {
				return nil
			}
			notBefore := recent
			if answer != nil && !result.records {
				notBefore = p.began
			}
			err := log.Confirm(ctx, notBefore)
			if err != nil && errors.Is(err, context.Cause(ctx)) {
				running++
				return unconfirmed
			}
			return err
		})
		return running
	}

	lastProgress := time.Now()
	running := check(immediate, nil) // starts all checks before the first wait
	previous := running
	for running > 0 {
		limited, cancel := context.WithTimeout(ctx, maxLoadWait)
		resume := worktime.Pause(ctx)
		left := check(limited, nil)
		resume()
		cancel()
		if left == 0 {
			return result
		}
		// A check may also end during a pass, so progress is judged against the previous round too.
		if left < max(running, previous) {
			lastProgress = time.Now()
		}
		previous = left
		if result.records || ctx.Err() != nil || time.Since(lastProgress) >= maxConfirmWait {
			check(immediate, kerr.NotLeaderForPartition)
			return result
		}
		result = p.read(ctx, pass)
		running = check(immediate, nil)
	}
	return result
}
