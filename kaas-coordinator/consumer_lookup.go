package coordinator

import (
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
)

// confirmTimeout bounds one round of questions about deleted topics.
const confirmTimeout = 5 * time.Second

// lookupRest is how many times the duration of a resolution a group waits before its next one, so
// that an expensive regular expression cannot keep a CPU busy.
const lookupRest = 9

// lookup is work for a group that is too slow for the slot's lock. Heartbeats start it and do not
// wait for it.
type lookup struct {
	running   bool
	notBefore time.Time
}

func (k *lookup) isDue(now time.Time) bool { return !k.running && !now.Before(k.notBefore) }

// start runs work without the lock, and then apply with it unless the group has ended. apply
// returns the backoff before the next run.
func (g *groupDriver) start(k *lookup, work func(context.Context), apply func() time.Duration) {
	k.running = true
	g.led.lookups.Go(func() {
		work(g.led.ctx)
		g.led.Lock()
		defer g.led.Unlock()
		k.running = false
		if !g.closed && g.owner.enabled() {
			k.notBefore = time.Now().Add(apply())
		}
	})
}

// resolveRegex matches a member's regular expression against all topics, if that is due.
func (g *consumerGroup) resolveRegex(began consumergroup.Env, memberID string, principal consumer.Principal) {
	if !g.resolving.isDue(began.Now) {
		return
	}
	resolution := g.machine.DueResolution(began, memberID, principal)
	if resolution == nil {
		return
	}
	var err error
	work := func(ctx context.Context) { err = resolution.Run(ctx, g.led.consumers.turns) }
	g.start(&g.resolving, work, func() time.Duration {
		env := g.led.env(g.id)
		rest := lookupRest * env.Now.Sub(began.Now)
		if err == nil {
			err = g.finish(env, g.machine.Resolved(env, resolution))
		}
		if err == nil {
			return rest
		}
		g.machine.Unresolve(resolution)
		if !isGone(err) {
			g.led.log.Warn().Err(err).Str("group", g.id).Msg("regular expression could not be resolved")
		}
		return max(rest, retryInterval)
	})
}

// confirmTopics asks whether the group's topics that this process has never seen are deleted. Only
// a restored group has such topics.
func (g *groupDriver) confirmTopics(now time.Time) {
	if g.confirmed || g.closed || !g.confirming.isDue(now) {
		return
	}
	ids := g.events.Unconfirmed()
	if g.confirmed = len(ids) == 0; g.confirmed {
		return
	}
	work := func(ctx context.Context) { ids = g.led.consumers.deleted(ctx, ids) }
	g.start(&g.confirming, work, func() time.Duration {
		g.owner.topicsDeleted(ids)
		return retryInterval
	})
}

// deleted returns those of the topics that are known to be deleted for good.
func (c *consumers) deleted(ctx context.Context, ids []uuid.UUID) []uuid.UUID {
	if c.topicGone == nil {
		return ids
	}
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	var deleted []uuid.UUID
	for _, id := range ids {
		gone, err := c.topicGone(ctx, id)
		if err != nil {
			break
		}
		if gone {
			deleted = append(deleted, id)
		}
	}
	return deleted
}
