package console

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// initialBackoff is the time between the first two checks of a topic. It doubles up to
	// maxBackoff.
	initialBackoff = 100 * time.Millisecond
	maxBackoff     = time.Second
	// quietLooks checks may fail without a notice, because a new topic has no leader for a moment.
	quietLooks = 4
)

// await waits until the partitions can be used from here. With create the topic is made when there is
// none, if the cluster allows that. The error says what to do, or is ErrInterrupted when ctx has ended.
func (c *connection) await(ctx context.Context, create bool) error {
	return c.repeat(ctx, func(ctx context.Context) *obstacle { return c.look(ctx, create) })
}

// persist repeats a request about the topic until it succeeds, and fails like await.
func (c *connection) persist(ctx context.Context, request func(context.Context) error) error {
	return c.repeat(ctx, func(ctx context.Context) *obstacle {
		asking, cancel := context.WithTimeout(ctx, answerTime)
		defer cancel()
		if err := request(asking); err != nil {
			return cmp.Or(c.look(ctx, false), unusable(c.topic, false, err))
		}
		return nil
	})
}

func (c *connection) repeat(ctx context.Context, attempt func(context.Context) *obstacle) error {
	waiting, cancel := context.WithTimeout(ctx, c.cluster.Timeout)
	defer cancel()
	var last *obstacle
	reported, backoff := "", retry.Backoff{Initial: initialBackoff, Max: maxBackoff}
	for looks := 1; ; looks++ {
		switch found := attempt(waiting); {
		case found == nil:
			return nil
		case found.lasts, found.missing && c.needsTopic && looks >= quietLooks:
			return found
		case last == nil || waiting.Err() == nil: // a look that was cut short knows less than the one before
			last = found
		}
		if looks >= quietLooks && last.text != reported {
			reported = last.text
			c.cluster.Notice("waiting: " + reported)
		}
		if retry.Sleep(waiting, backoff.Next()) != nil {
			if ctx.Err() != nil {
				return ErrInterrupted
			}
			return fmt.Errorf("gave up after %v: %w", c.cluster.Timeout, last)
		}
	}
}
