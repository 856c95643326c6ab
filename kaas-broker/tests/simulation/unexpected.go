package simulation

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// noteUnexpected logs the message of each UNKNOWN_SERVER_ERROR that a broker returns to a producer.
func (c *Cluster) noteUnexpected(p *process, api protocol.API) protocol.API {
	const produce = 0
	if api.Key != produce {
		return api
	}
	start := api.Start
	api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		finish := start(ctx, r)
		return func(ctx context.Context) (protocol.Reply, error) {
			reply, err := finish(ctx)
			if response, is := reply.Message.(*kmsg.ProduceResponse); is {
				for _, t := range response.Topics {
					for _, row := range t.Partitions {
						if row.ErrorCode == kerr.UnknownServerError.Code && row.ErrorMessage != nil {
							c.Notef("%s: unknown error of %s-%d: %s", p.Name, t.Topic, row.Partition, *row.ErrorMessage)
						}
					}
				}
			}
			return reply, err
		}
	}
	return api
}
