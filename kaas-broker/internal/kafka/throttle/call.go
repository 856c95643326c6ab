package throttle

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth/quota"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Wrap puts the Throttle around every row of the table.
func (t *Throttle) Wrap(table api.Table) {
	for i := range table {
		table[i].Start = t.counting(table[i].Start)
	}
}

func (t *Throttle) counting(start protocol.StartFunc) protocol.StartFunc {
	return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		if !t.meters.Limited() || !r.Conn.Subject().Addr.IsValid() { // brokers ask, too
			return start(ctx, r)
		}
		c := &call{throttle: t, key: r.Header.Key, client: clientOf(r)}
		c.mutations = mutations{meters: t.meters, client: c.client, strict: r.Header.Version >= strictSince(r.Header.Key)}
		return c.begin(ctx, r, start)
	}
}

// call is one request of a client while there are quotas.
type call struct {
	throttle  *Throttle
	key       int16
	client    quota.Client
	work      worktime.Watch
	mutations mutations
}

func (c *call) begin(ctx context.Context, r *protocol.Request, start protocol.StartFunc) protocol.FinishFunc {
	if c.key == keyProduce {
		// The answer comes after the sync. Until then other connections must find the debt, and this
		// one must not add to it.
		r.Mute(c.throttle.meters.Use(quota.Produce, c.client, float64(r.Size)))
	}
	var finish protocol.FinishFunc
	c.work.Run(ctx, func(ctx context.Context) { finish = start(ctx, r) })
	return func(ctx context.Context) (reply protocol.Reply, err error) {
		if c.key == keyProduce {
			reply, err = finish(ctx) // only waits
		} else {
			c.work.Run(c.mutations.within(ctx, c.key), func(ctx context.Context) { reply, err = finish(ctx) })
		}
		if err == nil {
			c.applyQuotas(&reply)
		}
		return reply, err
	}
}

// applyQuotas has the client wait for the longest that any quota asks for.
func (c *call) applyQuotas(reply *protocol.Reply) {
	meters := c.throttle.meters
	kind, wait := quota.Work, min(meters.Use(quota.Work, c.client, c.work.Worked().Seconds()), maxRequestThrottle)
	consider := func(of quota.Kind, its time.Duration) {
		if its > wait {
			kind, wait = of, its
		}
	}
	switch c.key {
	case keyProduce:
		consider(quota.Produce, meters.Use(quota.Produce, c.client, 0))
	case keyFetch, keyShareFetch:
		consider(quota.Fetch, max(meters.Use(quota.Fetch, c.client, recordBytes(reply)), Reported(reply.Message)))
	case keyMetadata, keyCreateTopics, keyDeleteTopics, keyCreatePartitions, keyDescribeConfigs:
		consider(quota.Mutations, c.mutations.wait())
	}
	if wait <= 0 {
		return
	}
	c.throttle.totals.add(Throttled{Kind: kind, Client: meters.Owner(kind, c.client)}, wait)
	reply.Throttle = wait
	if response, is := reply.Message.(kmsg.SetThrottleResponse); is {
		response.SetThrottle(Milliseconds(wait))
	}
}

func recordBytes(reply *protocol.Reply) float64 {
	total := int64(0)
	for _, topic := range reply.Sections {
		for _, section := range topic {
			if section != nil {
				total += section.Size()
			}
		}
	}
	return float64(total)
}

// Reported is the throttle time that a response reports. Old versions do not say it.
func Reported(response kmsg.Response) time.Duration {
	if throttled, is := response.(kmsg.ThrottleResponse); is {
		millis, _ := throttled.Throttle()
		return time.Duration(millis) * time.Millisecond
	}
	return 0
}

// Milliseconds is a wait as responses say it: never 0 for what is not over yet.
func Milliseconds(wait time.Duration) int32 {
	return int32((wait + time.Millisecond - 1) / time.Millisecond)
}
