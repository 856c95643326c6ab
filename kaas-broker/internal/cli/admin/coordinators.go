package admin

import (
	"cmp"
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// askCoordinators sends a request for a list to all brokers, and returns their responses by node id.
// It retries until they cover all coordinator partitions, which only brokers of kaas report. If they
// never do, it returns the last responses beside the error.
func askCoordinators[R kmsg.Response](ctx context.Context, c *Client, request kmsg.Request, head func(R) (int16, *kmsg.Tags)) (all map[int32]R, _ error) {
	err := retry(ctx, func() error {
		responses := map[int32]R{}
		served, total, known := 0, 0, true
		for _, shard := range c.raw.RequestSharded(ctx, request) {
			if shard.Err != nil {
				return brokerFailure(shard.Meta.NodeID, shard.Err)
			}
			response, _ := shard.Resp.(R)
			code, tags := head(response)
			coverage, found, err := adminapi.Get[adminapi.Coverage](tags)
			if err := cmp.Or(kerr.ErrorForCode(code), err); err != nil {
				return brokerFailure(shard.Meta.NodeID, err)
			}
			responses[shard.Meta.NodeID] = response
			served, total, known = served+coverage.Served, max(total, coverage.Total), known && found
		}
		if all = responses; known && served < total {
			return withMessage(kerr.CoordinatorNotAvailable,
				fmt.Sprintf("%d of the %d coordinator partitions have no leader; kaas status says why", total-served, total))
		}
		return nil
	})
	return all, err
}
