package admin

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// ClusterVolume describes the volume of a separate cluster directory, which DescribeLogDirs omits
// because it takes no topics. It is nil if there is none, or if the broker does not tell.
func (c *Client) ClusterVolume(ctx context.Context) *adminapi.VolumeSpace {
	broker, err := route.Any(ctx, c.raw)
	if err != nil {
		return nil
	}
	if answer := checkup(ctx, broker, adminapi.CheckupQuery{OnlyVolumes: true}).Checkup; answer != nil {
		return answer.ClusterVolume
	}
	return nil
}
