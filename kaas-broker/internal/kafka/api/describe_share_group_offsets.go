package api

// DescribeShareGroupOffsets, key 90, v0-v1 (KIP-932; KIP-1226: lag from v1).
//
// A partition without state gets start offset -1 and no error, even if
// its topic or the group does not exist. A null topic list means all that the client may describe.
//
// Deviations:
//   - Lag leaves out records below the log start, and is never negative. It is -1 if the partition's
//     leader does not answer (Kafka: an error, without the start offset).
//   - A partition has state from its first fetch or reset (Kafka: start offset -1 from the first
//     assignment until an acknowledgement).
//   - Only the group's coordinator answers (Kafka: any broker, if topics are named).
//   - Results are in request order. Groups that do not fit into a response of 64 MiB get
//     INVALID_REQUEST.

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// LogBounds asks the leaders of partitions, and omits those whose leader did not answer.
type LogBounds func(context.Context, []share.Partition) map[share.Partition]peer.Bounds

type (
	shareOffsetsQuery = kmsg.DescribeShareGroupOffsetsRequestGroupTopic
	shareOffsetsTopic = kmsg.DescribeShareGroupOffsetsResponseGroupTopic
	shareOffsetRow    = kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition
)

func (h *Handlers) describeShareGroupOffsets(
	ctx context.Context, r *protocol.Request, request *kmsg.DescribeShareGroupOffsetsRequest,
) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeShareGroupOffsetsResponse](request)
	budget := budgetFor(r)
	defer budget.fit()
	response.Groups = make([]kmsg.DescribeShareGroupOffsetsResponseGroup, len(request.Groups))
	groups := make([]shareGroupOffsets, len(request.Groups))
	forEachID(ctx, r, parallelDescriptions, len(groups), func(ctx context.Context, i int) {
		groups[i] = h.shareOffsetsOf(ctx, r.Conn, budget, request.Groups[i].GroupID, request.Groups[i].Topics)
	})
	bounds := h.boundsOfShares(ctx, groups)
	for i, found := range groups {
		wanted, row := &request.Groups[i], &response.Groups[i]
		row.GroupID = wanted.GroupID
		if found.err != nil {
			row.ErrorCode, row.ErrorMessage = codeOf(found.err), groupMessage(found.err)
			continue
		}
		rows := shareOffsetRows(found.stored, bounds)
		row.Topics = make([]shareOffsetsTopic, len(found.wanted))
		for t := range found.wanted {
			row.Topics[t] = h.selectShareOffsets(r.Conn, &found.wanted[t], rows)
		}
		if adminapi.Has(&wanted.UnknownTags) {
			h.addDeadLetters(r.Conn, row, found.stored)
		}
	}
	return response, ctx.Err()
}

// addDeadLetters counts the partitions that the client may describe.
func (h *Handlers) addDeadLetters(conn *protocol.Conn, row *kmsg.DescribeShareGroupOffsetsResponseGroup, stored []coordinator.ShareOffset) {
	letters := adminapi.DeadLetters{Topic: h.Policies.Current().Groups[row.GroupID][groupconfig.DeadLetterTopic]}
	if letters.Topic != "" && !h.seesTopic(conn, letters.Topic) {
		letters = adminapi.DeadLetters{Hidden: true}
	}
	for _, o := range stored {
		if h.seesTopic(conn, o.Topic) {
			letters.Written += o.State.DeadLetters.Written
			letters.Waiting += o.State.Waiting().Count()
			letters.Dropped += o.State.DeadLetters.Dropped
		}
	}
	if letters != (adminapi.DeadLetters{}) {
		adminapi.Put(&row.UnknownTags, letters)
	}
}

// shareGroupOffsets is what the coordinator has for one group of a request.
type shareGroupOffsets struct {
	stored []coordinator.ShareOffset
	wanted []shareOffsetsQuery
	err    error
}

func (h *Handlers) shareOffsetsOf(
	ctx context.Context, conn *protocol.Conn, budget *responseBudget, id string, wanted []shareOffsetsQuery,
) shareGroupOffsets {
	if err := h.mayGroup(conn, auth.Describe, id); err != nil {
		return shareGroupOffsets{err: err}
	}
	if err := budget.left(); err != nil {
		return shareGroupOffsets{err: err}
	}
	stored, err := h.Groups.ShareOffsets(ctx, id)
	if err != nil {
		return shareGroupOffsets{err: err}
	}
	if wanted == nil {
		wanted = h.describableShareTopics(conn, stored)
	}
	size := rowBytes * len(stored) // also bounds the work for a request that repeats a large group
	for _, topic := range wanted {
		size += len(topic.Topic) + rowBytes*(1+len(topic.Partitions))
	}
	if err := budget.take(ctx, size); err != nil {
		return shareGroupOffsets{err: err}
	}
	return shareGroupOffsets{stored: stored, wanted: wanted}
}

func (h *Handlers) describableShareTopics(conn *protocol.Conn, stored []coordinator.ShareOffset) (topics []shareOffsetsQuery) {
	for _, o := range stored {
		if last := len(topics) - 1; last >= 0 && topics[last].Topic == o.Topic {
			topics[last].Partitions = append(topics[last].Partitions, o.Partition.Partition)
		} else if h.seesTopic(conn, o.Topic) {
			topics = append(topics, shareOffsetsQuery{Topic: o.Topic, Partitions: []int32{o.Partition.Partition}})
		}
	}
	return topics
}

// boundsOfShares asks each leader once, for the partitions of all groups.
func (h *Handlers) boundsOfShares(ctx context.Context, groups []shareGroupOffsets) map[share.Partition]peer.Bounds {
	partitions := map[share.Partition]bool{}
	for _, found := range groups {
		for _, o := range found.stored {
			partitions[o.Partition] = true
		}
	}
	if len(partitions) == 0 || h.LogBounds == nil {
		return nil
	}
	defer worktime.Pause(ctx)()
	return h.LogBounds(ctx, slices.Collect(maps.Keys(partitions)))
}

func shareOffsetRows(stored []coordinator.ShareOffset, bounds map[share.Partition]peer.Bounds) map[share.Partition]*shareOffsetRow {
	rows := make(map[share.Partition]*shareOffsetRow, len(stored))
	for _, o := range stored {
		row := &shareOffsetRow{Partition: o.Partition.Partition, StartOffset: o.State.Start(), LeaderEpoch: max(o.State.LoadedBy, 0), Lag: -1}
		if log, known := bounds[o.Partition]; known {
			row.Lag = o.State.Lag(log.LogStart, log.HighWatermark)
		}
		rows[o.Partition] = row
	}
	return rows
}

func (h *Handlers) selectShareOffsets(conn *protocol.Conn, wanted *shareOffsetsQuery, rows map[share.Partition]*shareOffsetRow) shareOffsetsTopic {
	answer := shareOffsetsTopic{Topic: wanted.Topic, Partitions: make([]shareOffsetRow, len(wanted.Partitions))}
	missing := shareOffsetRow{StartOffset: -1, Lag: -1}
	if !h.mayTopic(conn, auth.Describe, wanted.Topic) {
		missing.ErrorCode, missing.ErrorMessage = plainly(kerr.TopicAuthorizationFailed)
		rows = nil
	} else if topic, known := h.Catalog.Snapshot().ByName(wanted.Topic); known {
		answer.TopicID = topic.ID
	}
	for i, index := range wanted.Partitions {
		missing.Partition = index
		answer.Partitions[i] = missing
		if row := rows[share.Partition{Topic: wanted.Topic, TopicID: answer.TopicID, Partition: index}]; row != nil {
			answer.Partitions[i] = *row
		}
	}
	return answer
}
