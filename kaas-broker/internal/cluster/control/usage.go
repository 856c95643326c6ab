package control

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// LedSizes returns the sizes of this broker's partitions that count against a byte limit.
func (o *Options) LedSizes() (sizes []active.PartitionSize) {
	counts := o.Limits.Counts()
	plane, err := o.DataPlane.Get()
	if counts == nil || err != nil {
		return nil
	}
	for _, led := range plane.Partitions.Leading() {
		if counts(led.Topic) {
			size := usage.SizeOf(led.Partition.Size(), led.Partition.RolledSegmentSizes())
			sizes = append(sizes, active.PartitionSize{
				Key:   active.Key{Topic: led.TopicID, Partition: led.Index},
				Epoch: int32(led.Partition.Epoch()), Bytes: size.Bytes, Padding: size.Padding,
			})
		}
	}
	return sizes
}

// ReportSizes passes a leader's sizes to the current term.
func (c *Controller) ReportSizes(sizes []active.PartitionSize) {
	if table := c.usage.Load(); table != nil {
		table.Report(sizes)
	}
}

// Usage is that of the current term, or nil.
func (c *Controller) Usage() *active.Usage {
	if table := c.usage.Load(); table != nil {
		return table.Usage()
	}
	return nil
}

// newUsageTable is nil on a broker without limits.
func (t *Term) newUsageTable() *usage.Table {
	if t.Limits == nil {
		return nil
	}
	return usage.NewTable(usage.TableOptions{
		Limits: t.Limits, Assignment: t.assignments.Current, Prefixes: t.TopicPrefixes, Led: t.LedSizes,
		Measure: func(ctx context.Context, topic *assignment.Topic, partition int32) (usage.Size, error) {
			stored, err := t.store.SegmentSizes(ctx, topic, partition)
			return usage.SizeOf(stored.Bytes, slices.Values(stored.Rolled)), err
		},
		Full: func() { t.store.ApplyLimits() },
	})
}

// storeUsage is metastore.Usage.
type storeUsage struct {
	*usage.Table
	limits *usage.Limits
}

// Check adds the sizes up first, because a team can make many clones within a heartbeat.
func (u storeUsage) Check(topic string) error {
	u.Publish()
	if err := u.limits.Check(topic); err != nil {
		return adminapi.Refuse(kerr.PolicyViolation, "%v", err)
	}
	return nil
}
