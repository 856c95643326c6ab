package api

// DescribeLogDirs, key 35, v0-v5 (KIP-113, KIP-827, KIP-1066).
//
// Each volume is a log directory, with its absolute path on this broker and the capacity of its
// file system. An offline volume has KAFKA_STORAGE_ERROR and no partitions. Unknown partitions are
// left out. From v5, IsCordoned is set for a volume that is configured with :cordoned.
//
// All brokers share the volumes, and tools either add up all brokers (kafka-ui) or count the leader
// (AKHQ, kafka-reassign-partitions.sh). So only one broker reports each partition: its leader, with
// the bytes that consumers can read. The active controller reports a partition without a leader
// from its files, with size 0 if they are unreadable. Every broker reports the capacity.
//
// A partition that is moving has a second entry on the target volume, with IsFuture and the bytes
// copied so far.
//
// A tiered partition counts only its local bytes.
//
// Deviations:
//   - The offset lag of a moving partition is estimated from its bytes.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func (h *Handlers) describeLogDirs(ctx context.Context, r *protocol.Request, request *kmsg.DescribeLogDirsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeLogDirsResponse](request)
	if !h.mayCluster(r.Conn, auth.Describe) {
		response.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		return response, nil
	}
	if adminapi.Has(&request.UnknownTags) {
		adminapi.Put(&response.UnknownTags, h.tierSizes(request))
		return response, nil
	}
	response.Dirs = h.measuredDirs(ctx, request)
	return response, ctx.Err()
}

// measuredDirs has a directory for each of Volumes.Members.
func (h *Handlers) measuredDirs(ctx context.Context, request *kmsg.DescribeLogDirsRequest) []kmsg.DescribeLogDirsResponseDir {
	h.Volumes.AwaitOpening(ctx) // the response could only call them offline
	dirs := h.logDirs()
	for _, reported := range h.measure(ctx, h.askedFor(request), dirs) {
		dirs.add(reported)
	}
	return dirs.rows
}

func (h *Handlers) tierSizes(request *kmsg.DescribeLogDirsRequest) (all []adminapi.TieredPartition) {
	seen := map[*storage.Partition]bool{}
	for _, reported := range h.askedFor(request) {
		p, err := h.partition(reported.topic, reported.index)
		if err != nil || seen[p] {
			continue
		}
		seen[p] = true
		if sizes, tiered := adminapi.TierSizesOf(p, reported.topic.Effective.Remote.Enabled); tiered {
			all = append(all, adminapi.TieredPartition{TierSizes: sizes, Topic: reported.topic.Name, Partition: reported.index})
		}
	}
	return all
}

// askedFor lists the requested partitions that this broker reports.
func (h *Handlers) askedFor(request *kmsg.DescribeLogDirsRequest) []*reportedPartition {
	snapshot := h.Catalog.Snapshot()
	copied := h.copied()
	var all []*reportedPartition
	list := func(topic *catalog.Topic, partitions []int32) {
		for _, index := range partitions {
			if reported := h.reportPartition(topic, index, copied); reported != nil {
				all = append(all, reported)
			}
		}
	}
	if request.Topics == nil {
		for _, topic := range snapshot.Topics() {
			list(topic, everyPartition(topic))
		}
	}
	for _, asked := range request.Topics {
		if topic, known := snapshot.ByName(asked.Topic); known {
			list(topic, asked.Partitions)
		}
	}
	return all
}

func everyPartition(topic *catalog.Topic) []int32 {
	all := make([]int32, topic.Partitions)
	for i := range all {
		all[i] = int32(i)
	}
	return all
}
