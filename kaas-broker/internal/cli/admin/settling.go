package admin

import (
	"context"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// runningBrokers is liveBrokers with those that wait for DNS caches. Metadata omits them, but the
// others forward requests to them.
func (c *Client) runningBrokers(ctx context.Context) ([]int32, error) {
	ids, err := c.liveBrokers(ctx)
	if err != nil {
		return nil, err
	}
	if broker, err := route.Any(ctx, c.raw); err == nil {
		roles, _ := brokerRoles(ctx, broker) // only kaas has roles
		ids = append(ids, settlingBrokers(roles, ids)...)
	}
	return ids, nil
}

// settlingBrokers returns the brokers that wait for DNS caches, except the listed ones.
func settlingBrokers(roles []adminapi.BrokerRole, listed []int32) (ids []int32) {
	for _, role := range roles {
		if role.Standby == string(assignment.Settling) && !slices.Contains(listed, role.Broker) {
			ids = append(ids, role.Broker)
		}
	}
	return ids
}
