package api

// This file sums up responses of Kafka's APIs for kaas's own operations. Their callers check the ACLs.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// VolumeUsage is the sum of DescribeLogDirs for all topics.
func (h *Handlers) VolumeUsage(ctx context.Context) []adminapi.VolumeUsage {
	dirs := h.measuredDirs(ctx, &kmsg.DescribeLogDirsRequest{})
	usage := make([]adminapi.VolumeUsage, len(dirs))
	for i, member := range h.Volumes.Members() {
		usage[i] = adminapi.UsageOf(dirs[i])
		usage[i].Name = member.Name
	}
	return usage
}

// TieredSum is the sum of the tiered partitions that this broker leads.
func (h *Handlers) TieredSum() (sum adminapi.TieredSum) {
	for _, p := range h.tierSizes(&kmsg.DescribeLogDirsRequest{}) {
		sum.TierSizes = sum.Plus(p.TierSizes)
		sum.Partitions++
	}
	return sum
}

// FencedBrokers lists those that have a listener.
func (h *Handlers) FencedBrokers(listener string) (fenced []adminapi.FencedBroker) {
	for _, broker := range h.Cluster.Brokers() {
		if at, has := broker.endpoint(listener); has && broker.Fenced {
			fenced = append(fenced, adminapi.FencedBroker{ID: at.NodeID, Host: at.Host, Port: at.Port, Rack: at.Rack})
		}
	}
	return fenced
}

// Quorum is nil unless this broker is the active controller.
func (h *Handlers) Quorum() *adminapi.Quorum {
	quorum, err := h.ActiveController.Quorum()
	if err != nil {
		return nil
	}
	var described kmsg.DescribeQuorumResponseTopicPartition
	describeFollowers(&described, quorum)
	return adminapi.QuorumOf(&described)
}
