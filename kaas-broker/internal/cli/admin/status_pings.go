package admin

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// pingHeadStart is how long the other checks wait for the pings.
const pingHeadStart = 500 * time.Millisecond

type timedPing struct {
	broker int32
	took   time.Duration
	err    error
}

// pingAll starts the pings, which are complete when checks has ended. The ids leave out the brokers
// that cannot be dialed: franz-go would repeat each request to them until the timeout.
func (c *Client) pingAll(ctx context.Context, checks *sync.WaitGroup, brokers []kmsg.MetadataResponseBroker) (pings []timedPing, ids []int32) {
	pings = make([]timedPing, len(brokers))
	ended := make(chan timedPing, len(brokers))
	for i, b := range brokers {
		ids = append(ids, b.NodeID)
		checks.Go(func() {
			began := time.Now()
			err := route.Ping(ctx, c.raw.Broker(int(b.NodeID)))
			pings[i] = timedPing{b.NodeID, time.Since(began), err}
			ended <- pings[i]
		})
	}
	late := time.After(pingHeadStart)
	for range brokers {
		select {
		case p := <-ended:
			ids = slices.DeleteFunc(ids, func(id int32) bool { return id == p.broker && isDial(p.err) })
		case <-late:
			return pings, ids
		}
	}
	return pings, ids
}

// explainPings tells a wrong address from a broker that has stopped.
func (c *Client) explainPings(ctx context.Context, pings []timedPing) {
	for i, p := range pings {
		if isDial(p.err) && route.Running(ctx, c.raw, p.broker) {
			pings[i].err = fmt.Errorf("%w; it is running, so check its --advertised-listeners and the network", p.err)
		}
	}
}
