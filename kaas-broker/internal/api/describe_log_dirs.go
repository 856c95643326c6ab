package api

// DescribeLogDirs, key 35, v0-v4 (KIP-113, KIP-827).
//
// Each volume is a log directory, under the absolute path that this broker has for it, with the room
// of its file system. A volume that cannot be used has KAFKA_STORAGE_ERROR and no partitions.
// Unknown partitions are left out.
//
// All brokers have the same volumes. Tools ask each broker and add up what they hear (kafka-ui), or
// count what the leader says (AKHQ, kafka-reassign-partitions.sh). So each partition is in the
// answer of one broker: of the one that leads it, with the bytes that readers may see; while nobody
// does, of the controller, which looks into the partition's files (size 0: they cannot be read). The
// room of a volume is in every answer.
//
// A partition that shall move to another volume has a second row there, with IsFuture and the bytes
// that are copied.
//
// Deviations: the lag of a copy, in offsets, is estimated from its bytes.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) describeLogDirs(ctx context.Context, r *protocol.Request, request *kmsg.DescribeLogDirsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeLogDirsResponse](request)
	if !h.mayCluster(r.Conn, auth.Describe) {
		response.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		return response, nil
	}
	dirs := h.logDirs()
	for _, held := range h.measure(ctx, h.askedFor(request), dirs) {
		dirs.add(held)
	}
	response.Dirs = dirs.rows
	return response, ctx.Err()
}

// askedFor lists the partitions that a request is about and this broker tells of.
func (h *Handlers) askedFor(request *kmsg.DescribeLogDirsRequest) []*heldPartition {
	snapshot := h.Catalog.Snapshot()
	copied := h.copied()
	var all []*heldPartition
	list := func(topic *catalog.Topic, partitions []int32) {
		for _, index := range partitions {
			if held := h.held(topic, index, copied); held != nil {
				all = append(all, held)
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
