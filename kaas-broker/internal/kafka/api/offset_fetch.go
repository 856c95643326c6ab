package api

// OffsetFetch, key 9, v0-v10 (KIP-447: require_stable from v7, KIP-709: several groups from v8,
// KIP-848: member epochs from v9, topic ids from v10).
//
// A partition without a committed offset gets offset -1 and no error, even if its topic does not
// exist. A null topic list means all offsets of the group. v0 means offsets in ZooKeeper and gets
// UNSUPPORTED_VERSION, as in Kafka with KRaft. In v10 an unknown topic id gets UNKNOWN_TOPIC_ID.
//
// Deviations:
//   - A member epoch without a member id gets UNKNOWN_MEMBER_ID (Kafka: UNKNOWN_SERVER_ERROR).
//   - A repeated partition gets a result each time, and a topic without partitions gets one too.
//   - A request without groups gets a response (Kafka never responds).
//   - Groups that do not fit into a response of 64 MiB get INVALID_REQUEST.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The versions of OffsetFetch from which on something changes.
const (
	fetchOffsetsWithGroupError = 2
	fetchOffsetsOfSeveral      = 8
	fetchOffsetsWithEpochs     = 9
)

func (h *Handlers) offsetFetch(ctx context.Context, r *protocol.Request, request *kmsg.OffsetFetchRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.OffsetFetchResponse](request)
	budget := budgetFor(r)
	defer budget.fit()
	if request.Version < fetchOffsetsOfSeveral {
		wanted := kmsg.NewOffsetFetchRequestGroup()
		wanted.Group, wanted.Topics = request.Group, topicsOf(request)
		fetched := h.committedOf(ctx, r.Conn, budget, request, &wanted)
		flatten(request, response, &wanted, fetched)
		return response, ctx.Err()
	}
	response.Groups = make([]kmsg.OffsetFetchResponseGroup, len(request.Groups))
	forEachID(ctx, r, parallelDescriptions, len(request.Groups), func(ctx context.Context, i int) {
		response.Groups[i] = h.committedOf(ctx, r.Conn, budget, request, &request.Groups[i])
	})
	return response, ctx.Err()
}

// topicsOf are the topics of a request before v8 as v8 has them.
func topicsOf(request *kmsg.OffsetFetchRequest) []kmsg.OffsetFetchRequestGroupTopic {
	if request.Topics == nil {
		return nil
	}
	topics := make([]kmsg.OffsetFetchRequestGroupTopic, len(request.Topics))
	for i, topic := range request.Topics {
		topics[i].Topic, topics[i].Partitions = topic.Topic, topic.Partitions
	}
	return topics
}

// flatten puts the answer for one group into a response before v8. Before v2 there is no error but
// those of partitions.
func flatten(request *kmsg.OffsetFetchRequest, response *kmsg.OffsetFetchResponse, wanted *kmsg.OffsetFetchRequestGroup,
	fetched kmsg.OffsetFetchResponseGroup,
) {
	response.ErrorCode = fetched.ErrorCode
	if fetched.ErrorCode != 0 && request.Version < fetchOffsetsWithGroupError {
		fetched.Topics = rowsOf(wanted, func(int) error { return kerr.ErrorForCode(fetched.ErrorCode) })
	}
	response.Topics = make([]kmsg.OffsetFetchResponseTopic, len(fetched.Topics))
	for t, topic := range fetched.Topics {
		response.Topics[t].Topic = topic.Topic
		response.Topics[t].Partitions = make([]kmsg.OffsetFetchResponseTopicPartition, len(topic.Partitions))
		for i, p := range topic.Partitions {
			row := &response.Topics[t].Partitions[i]
			row.Partition, row.Offset, row.LeaderEpoch, row.Metadata, row.ErrorCode = p.Partition, p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode
		}
	}
}

// rowsOf are rows without offsets for all partitions that are asked for.
func rowsOf(wanted *kmsg.OffsetFetchRequestGroup, errorOf func(topic int) error) []kmsg.OffsetFetchResponseGroupTopic {
	topics := make([]kmsg.OffsetFetchResponseGroupTopic, len(wanted.Topics))
	for t, topic := range wanted.Topics {
		code := codeOf(errorOf(t))
		topics[t].Topic, topics[t].TopicID = topic.Topic, topic.TopicID
		topics[t].Partitions = make([]kmsg.OffsetFetchResponseGroupTopicPartition, len(topic.Partitions))
		for i, partition := range topic.Partitions {
			topics[t].Partitions[i] = kmsg.OffsetFetchResponseGroupTopicPartition{
				Partition: partition, Offset: -1, LeaderEpoch: -1, Metadata: new(string), ErrorCode: code,
			}
		}
	}
	return topics
}

func (h *Handlers) committedOf(
	ctx context.Context, conn *protocol.Conn, budget *responseBudget, request *kmsg.OffsetFetchRequest, wanted *kmsg.OffsetFetchRequestGroup,
) kmsg.OffsetFetchResponseGroup {
	answer := kmsg.NewOffsetFetchResponseGroup()
	answer.Group, answer.Topics = wanted.Group, []kmsg.OffsetFetchResponseGroupTopic{}
	err := h.mayGroup(conn, auth.Describe, wanted.Group)
	if err == nil && request.Version == 0 {
		err = kerr.UnsupportedVersion
	}
	if err == nil && wanted.Topics == nil {
		answer.Topics, err = h.allOffsets(ctx, conn, budget, request, wanted)
	} else if err == nil {
		answer.Topics, err = h.someOffsets(ctx, conn, budget, request, wanted)
	}
	answer.ErrorCode = codeOf(err)
	return answer
}

// allOffsets lists every offset of a group that the client may know of.
func (h *Handlers) allOffsets(
	ctx context.Context, conn *protocol.Conn, budget *responseBudget, request *kmsg.OffsetFetchRequest, wanted *kmsg.OffsetFetchRequestGroup,
) ([]kmsg.OffsetFetchResponseGroupTopic, error) {
	fetched, err := h.fetchOffsets(ctx, budget, wanted.Group, offsetsRequest(request, wanted, nil))
	if filter, _, _ := adminapi.Get[adminapi.Coverage](&wanted.UnknownTags); len(filter.Topics) == 1 {
		fetched = slices.DeleteFunc(fetched, func(f coordinator.FetchedOffset) bool { return f.Topic != filter.Topics[0] })
	}
	snapshot := h.Catalog.Snapshot()
	topics := []kmsg.OffsetFetchResponseGroupTopic{}
	for _, f := range fetched {
		if last := len(topics) - 1; last >= 0 && topics[last].Topic == f.Topic {
			topics[last].Partitions = append(topics[last].Partitions, offsetRow(f))
		} else if h.seesTopic(conn, f.Topic) {
			row := kmsg.NewOffsetFetchResponseGroupTopic()
			row.Topic, row.Partitions = f.Topic, []kmsg.OffsetFetchResponseGroupTopicPartition{offsetRow(f)}
			if topic, known := snapshot.ByName(f.Topic); known {
				row.TopicID = topic.ID
			} else if request.Version >= offsetsWithTopicIDs {
				// The topic is newer than this broker's catalog. Leaving it out would say "no
				// offset".
				return []kmsg.OffsetFetchResponseGroupTopic{}, coordinator.ErrLoading
			}
			topics = append(topics, row)
		}
	}
	return topics, err
}

// someOffsets answers what is asked for. As in Kafka, topics that failed come last.
func (h *Handlers) someOffsets(
	ctx context.Context, conn *protocol.Conn, budget *responseBudget, request *kmsg.OffsetFetchRequest, wanted *kmsg.OffsetFetchRequestGroup,
) ([]kmsg.OffsetFetchResponseGroupTopic, error) {
	snapshot, names := h.Catalog.Snapshot(), make([]string, len(wanted.Topics))
	errs := make([]error, len(wanted.Topics))
	topics := rowsOf(wanted, func(t int) error {
		names[t], errs[t] = h.offsetTopic(conn, snapshot, auth.Describe, request.Version >= offsetsWithTopicIDs, wanted.Topics[t].Topic, wanted.Topics[t].TopicID)
		return errs[t]
	})
	partitions := []offset.Partition{} // never nil, which would mean all
	var rows []*kmsg.OffsetFetchResponseGroupTopicPartition
	for t := range topics {
		for i := range topics[t].Partitions {
			if row := &topics[t].Partitions[i]; row.ErrorCode == 0 {
				partitions = append(partitions, offset.Partition{Topic: names[t], Partition: row.Partition})
				rows = append(rows, row)
			}
		}
	}
	fetched, err := h.fetchOffsets(ctx, budget, wanted.Group, offsetsRequest(request, wanted, partitions))
	if err != nil {
		return []kmsg.OffsetFetchResponseGroupTopic{}, err
	}
	for i, f := range fetched {
		*rows[i] = offsetRow(f)
	}
	served, failed := topics[:0], []kmsg.OffsetFetchResponseGroupTopic(nil)
	for t, topic := range topics {
		if errs[t] == nil {
			served = append(served, topic)
		} else {
			failed = append(failed, topic)
		}
	}
	return append(served, failed...), nil
}

func offsetsRequest(request *kmsg.OffsetFetchRequest, wanted *kmsg.OffsetFetchRequestGroup, partitions []offset.Partition) coordinator.FetchRequest {
	r := coordinator.FetchRequest{Partitions: partitions, RequireStable: request.RequireStable}
	if request.Version >= fetchOffsetsWithEpochs && (wanted.MemberID != nil || wanted.MemberEpoch >= 0) {
		r.Member = &group.Identity{MemberID: textOf(wanted.MemberID), Generation: wanted.MemberEpoch}
	}
	return r
}

// fetchOffsets asks the group's coordinator, while the response budget lasts.
func (h *Handlers) fetchOffsets(ctx context.Context, budget *responseBudget, id string, r coordinator.FetchRequest) ([]coordinator.FetchedOffset, error) {
	if err := budget.left(); err != nil {
		return nil, err
	}
	fetched, err := h.Groups.Fetch(ctx, id, r)
	size := 0
	for _, f := range fetched {
		size += rowBytes + len(f.Topic) + len(f.Metadata)
	}
	if err == nil {
		err = budget.take(ctx, size)
	}
	if err != nil {
		return nil, err
	}
	return fetched, nil
}

func offsetRow(f coordinator.FetchedOffset) kmsg.OffsetFetchResponseGroupTopicPartition {
	return kmsg.OffsetFetchResponseGroupTopicPartition{
		Partition: f.Partition.Partition, Offset: f.Offset, LeaderEpoch: f.LeaderEpoch, Metadata: &f.Metadata, ErrorCode: codeOf(f.Err),
	}
}
