package api

// ListOffsets, key 2, v0-v11.
//
// Timestamp -1 is the end of the log (the last stable offset for read_committed), -2 is the
// log start, and -3 is the first record with the largest timestamp. Any other value finds the first
// record at or after that time. As in Kafka 3.7, all versions accept these. Each response waits for
// a claim check that began after the request arrived.
//
// Searches cover both tiers of a tiered topic. -4 is its local log start, -5 (from v9) the last tiered
// offset, and -6 (from v11) the next offset to upload. For other topics these are the log start, -1
// and -1. From v9, any other negative timestamp gets UNSUPPORTED_VERSION.
//
// Deviations:
//   - A partition that is named twice gets INVALID_REQUEST twice, as in Kafka 3.7 (Kafka 4.3:
//     once).
//   - From v10, a lookup that outlasts a positive timeout_ms, and at least one second, gets
//     REQUEST_TIMED_OUT. Kafka applies the timeout only to tiered storage.
//   - -3 returns the record itself, as Kafka does from 3.8. Kafka 3.7 returns the last record of
//     its batch, and no committed record while the newest record is uncommitted.
//   - -3 also searches the remote tier (Kafka: only local segments).
//   - v0 asks for the base offsets of segments. It gets the end of the log, the first record at or
//     after the time, and the log start.
//   - A batch that lacks the record that its header promises, or exceeds 128 MiB uncompressed, is
//     reported with its first offset and largest timestamp.

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// The times with a meaning of their own.
const (
	timeLatest                int64 = -1
	timeEarliest              int64 = -2
	timeMaxTimestamp          int64 = -3
	timeEarliestLocal         int64 = -4
	timeLatestTiered          int64 = -5
	timeEarliestPendingUpload int64 = -6
)

// Versions from which ListOffsets is different.
const (
	listOffsetsWithTiered        int16 = 9  // timeLatestTiered (KIP-1005); other negative times are refused
	listOffsetsWithTimeout       int16 = 10 // KIP-1075
	listOffsetsWithPendingUpload int16 = 11 // timeEarliestPendingUpload (KIP-1023)
)

// The isolation levels of Fetch and ListOffsets.
const (
	readUncommitted int8 = 0
	readCommitted   int8 = 1
)

// isSearch reports whether a lookup may read the log.
func isSearch(timestamp int64) bool {
	return timestamp != timeLatest && timestamp != timeEarliest && timestamp != timeEarliestLocal
}

func (h *Handlers) listOffsets(ctx context.Context, r *protocol.Request, request *kmsg.ListOffsetsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ListOffsetsResponse](request)
	snapshot := h.Catalog.Snapshot()
	lookups, cancel := withListOffsetsTimeout(ctx, r, request)
	defer cancel()
	twice := namedTwice(request)
	var inMemory, local, remote []leaderQuery // by where their answers are
	response.Topics = make([]kmsg.ListOffsetsResponseTopic, 0, len(request.Topics))
	for _, wanted := range request.Topics {
		topic, err := h.topicFor(r.Conn, snapshot, auth.Describe, wanted.Topic)
		answer := kmsg.NewListOffsetsResponseTopic()
		answer.Topic = wanted.Topic
		answer.Partitions = make([]kmsg.ListOffsetsResponseTopicPartition, len(wanted.Partitions))
		for i := range wanted.Partitions {
			partition, row := &wanted.Partitions[i], &answer.Partitions[i]
			row.Default()
			row.Partition = partition.Partition
			name := partitionName{wanted.Topic, partition.Partition}
			found := err
			switch {
			case !errors.Is(err, kerr.TopicAuthorizationFailed) && !twice[name] && !supportsTime(request.Version, partition.Timestamp):
				found = kerr.UnsupportedVersion
			case found != nil:
			case twice[name]:
				found = kerr.InvalidRequest
			case request.IsolationLevel != readUncommitted && request.IsolationLevel != readCommitted:
				found = kerr.UnknownServerError
			case h.searchesRemote(topic, partition.Partition, partition.Timestamp):
				remote = append(remote, h.offsetsOf(request, topic, partition, row))
			case isSearch(partition.Timestamp):
				local = append(local, h.offsetsOf(request, topic, partition, row))
			default:
				inMemory = append(inMemory, h.offsetsOf(request, topic, partition, row))
			}
			row.ErrorCode = codeOf(found)
		}
		response.Topics = append(response.Topics, answer)
	}
	// No kind of lookup waits for another, which could use up its time.
	var searches sync.WaitGroup
	if len(local) > 0 {
		searches.Go(func() { h.asLeader(lookups, r, local) })
	}
	if len(remote) > 0 {
		searches.Go(func() { h.searchRemote(lookups, r, hasOwnTimeout(request), remote) })
	}
	h.asLeader(lookups, r, inMemory)
	searches.Wait()
	return response, ctx.Err()
}

// withListOffsetsTimeout bounds the lookups, which read from a shared volume. Kafka answers from a
// local log whatever the timeout, so a very short one must not fail them.
func withListOffsetsTimeout(ctx context.Context, r *protocol.Request, request *kmsg.ListOffsetsRequest) (context.Context, context.CancelFunc) {
	if !hasOwnTimeout(request) {
		return ctx, func() {}
	}
	timeout := max(time.Duration(request.TimeoutMillis)*time.Millisecond, leastTimeout)
	return context.WithDeadline(ctx, r.Received.Add(timeout))
}

func hasOwnTimeout(request *kmsg.ListOffsetsRequest) bool {
	return request.Version >= listOffsetsWithTimeout && request.TimeoutMillis > 0
}

// supportsTime reports whether a version may ask for a timestamp. The versions of Kafka 3.7 treat
// an unknown negative one as an ordinary time.
func supportsTime(version int16, timestamp int64) bool {
	lowest := timeLatestTiered
	if version >= listOffsetsWithPendingUpload {
		lowest = timeEarliestPendingUpload
	}
	return version < listOffsetsWithTiered || timestamp >= lowest
}

// namedTwice finds the partitions that a request names more than once: each mention is refused, but
// in v0, whose clients asked for several times so.
func namedTwice(request *kmsg.ListOffsetsRequest) map[partitionName]bool {
	if request.Version == 0 || len(request.Topics) == 1 && len(request.Topics[0].Partitions) == 1 {
		return nil
	}
	seen := map[partitionName]bool{}
	for _, topic := range request.Topics {
		for _, partition := range topic.Partitions {
			name := partitionName{topic.Topic, partition.Partition}
			_, again := seen[name]
			seen[name] = again
		}
	}
	return seen
}

func (h *Handlers) offsetsOf(request *kmsg.ListOffsetsRequest, topic *catalog.Topic,
	wanted *kmsg.ListOffsetsRequestTopicPartition, row *kmsg.ListOffsetsResponseTopicPartition,
) leaderQuery {
	return leaderQuery{
		topic: topic,
		index: wanted.Partition,
		answer: func(ctx context.Context, p *storage.Partition) error {
			err := compareLeaderEpoch(p, wanted.CurrentLeaderEpoch)
			if err != nil {
				return err
			}
			switch {
			case request.Version == 0:
				row.OldStyleOffsets, err = h.boundaries(ctx, p, wanted.Timestamp, int(wanted.MaxNumOffsets))
			case request.Version >= listOffsetsWithTiered && wanted.Timestamp <= timeLatestTiered:
				row.Offset, row.LeaderEpoch = tieredOffset(topic, p, wanted.Timestamp, request.IsolationLevel)
			default:
				err = h.offsetAt(ctx, p, wanted.Timestamp, request.IsolationLevel, row)
			}
			return readError(p, err)
		},
		reply: func(err error) {
			if err != nil {
				*row = kmsg.NewListOffsetsResponseTopicPartition()
				row.Partition, row.ErrorCode = wanted.Partition, codeOf(err)
			}
		},
	}
}

// offsetAt fills in what the partition has at a time.
func (h *Handlers) offsetAt(ctx context.Context, p *storage.Partition, timestamp int64, isolation int8, row *kmsg.ListOffsetsResponseTopicPartition) error {
	bounds := p.Offsets()
	limit := readableEnd(bounds, isolation)
	var found storage.TimestampOffset
	var err error
	switch timestamp {
	case timeLatest:
		row.Offset, row.LeaderEpoch = limit, int32(p.Epoch())
		return nil
	case timeEarliest:
		row.Offset, row.LeaderEpoch = bounds.LogStart, epochAt(p, bounds.LogStart)
		return nil
	case timeEarliestLocal:
		row.Offset = p.Tiers().LocalStart
		row.LeaderEpoch = epochAt(p, row.Offset)
		return nil
	case timeMaxTimestamp:
		found, err = p.MaxTimestampOffset(ctx, limit)
	default:
		found, err = p.OffsetForTimestamp(ctx, timestamp, limit)
	}
	row.Offset, row.Timestamp, row.LeaderEpoch = found.Offset, found.Timestamp, int32(found.LeaderEpoch)
	return err
}

func readableEnd(bounds storage.Offsets, isolation int8) int64 {
	if isolation == readCommitted {
		return bounds.LastStable
	}
	return bounds.HighWatermark
}

// epochAt is the leader epoch of the record at an offset, which may be the next one to be written.
func epochAt(p *storage.Partition, offset int64) int32 {
	if offset == p.Offsets().LogEnd {
		return int32(p.Epoch())
	}
	return int32(p.EpochForOffset(offset))
}

// boundaries is the answer of v0: offsets at or before which there are only records older than the
// time, newest first, at most limit of them.
func (h *Handlers) boundaries(ctx context.Context, p *storage.Partition, timestamp int64, limit int) ([]int64, error) {
	bounds := p.Offsets()
	offsets := []int64{bounds.LogStart}
	switch timestamp {
	case timeEarliest, timeEarliestLocal:
	case timeLatest:
		offsets = []int64{bounds.HighWatermark, bounds.LogStart}
	default:
		found, err := p.OffsetForTimestamp(ctx, timestamp, bounds.HighWatermark)
		if err != nil {
			return nil, err
		}
		if found.Offset < 0 {
			found.Offset = bounds.HighWatermark
		}
		offsets = []int64{found.Offset, bounds.LogStart}
		if found.Offset == bounds.LogStart {
			offsets = nil // nothing is older
		}
	}
	if len(offsets) == 2 && offsets[0] == offsets[1] {
		offsets = offsets[:1]
	}
	return offsets[:min(len(offsets), max(limit, 0))], nil
}
