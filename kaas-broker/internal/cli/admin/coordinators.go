package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// askCoordinators sends a request for a list to all brokers, and returns their responses by node id.
// It retries until they cover all coordinator partitions, which only brokers of kaas report. If they
// never do, it returns the last responses beside an *adminapi.IncompleteError.
func askCoordinators[R kmsg.Response](ctx context.Context, c *Client, request kmsg.Request, head func(R) (int16, *kmsg.Tags)) (all map[int32]R, _ error) {
	err := retry(ctx, func() error {
		responses := map[int32]R{}
		var coverages []*kmsg.Tags
		for _, shard := range c.raw.RequestSharded(ctx, request) {
			if at := shard.Meta; at.NodeID >= 0 && isDial(shard.Err) {
				// A stopped broker is worth a retry, because it is about to be fenced.
				cause := c.reach(ctx, kmsg.MetadataResponseBroker{NodeID: at.NodeID, Host: at.Host, Port: at.Port})
				return cmp.Or(cause, brokerFailure(at.NodeID, kerr.CoordinatorNotAvailable))
			}
			if shard.Err != nil {
				return brokerFailure(shard.Meta.NodeID, shard.Err)
			}
			response, _ := shard.Resp.(R)
			code, tags := head(response)
			if err := kerr.ErrorForCode(code); err != nil {
				return brokerFailure(shard.Meta.NodeID, err)
			}
			responses[shard.Meta.NodeID], coverages = response, append(coverages, tags)
		}
		all = responses
		return adminapi.CheckCoverage(coverages)
	})
	if IsIncomplete(err) {
		err = fmt.Errorf("%w; kaas status says why", err)
	}
	return all, err
}

// IsIncomplete reports whether an error comes with a list that lacks some coordinator partitions.
func IsIncomplete(err error) bool {
	_, is := errors.AsType[*adminapi.IncompleteError](err)
	return is
}
