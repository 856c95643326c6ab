package admin

import (
	"context"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// maxVolumeWait bounds the parts of a report that read a volume.
const maxVolumeWait = 5 * time.Second

// reportStatus leaves out what the client's ACLs deny. It answers in time even if a volume hangs,
// because its problems then say so.
func (c *call) reportStatus(ctx context.Context, _ adminapi.None) (adminapi.BrokerReport, error) {
	r := adminapi.BrokerReport{
		Fenced:             c.Kafka.FencedBrokers(c.conn.Listener()),
		MayDescribe:        c.mayCluster(auth.Describe),
		MayDescribeConfigs: c.mayCluster(auth.DescribeConfigs),
	}
	ctx, cancel := context.WithTimeout(ctx, min(maxVolumeWait, time.Until(c.deadline)/2))
	defer cancel()
	if r.MayDescribe {
		r.Roles, _ = c.listBrokers(ctx, adminapi.None{})
		r.Tiered = c.Kafka.TieredSum()
		r.Quorum = c.Kafka.Quorum()
		var reads sync.WaitGroup
		if r.Quorum != nil {
			reads.Go(func() { r.Snapshots, _ = c.Snapshots.List(ctx, adminapi.SnapshotQuery{}) }) // a problem says why it fails
		}
		r.Volumes = c.Kafka.VolumeUsage(ctx)
		reads.Wait()
	}
	if r.MayDescribeConfigs {
		r.Problems, _ = c.listProblems(ctx, adminapi.None{})
		r.ClusterVolume = c.Checkup(ctx, adminapi.CheckupQuery{OnlyVolumes: true}).ClusterVolume
	} else {
		for i := range r.Volumes {
			r.Volumes[i].Name = ""
		}
	}
	return r, nil
}
