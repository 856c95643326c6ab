package fetcher

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
)

// session is an incremental fetch session (KIP-227), in which an idle partition costs nothing. It
// starts again when its partitions change, so that the source reports each of them at least once.
type session struct {
	partitions map[key]*partition
	names      map[uuid.UUID]string // by the source's topic id
	advanced   []*partition         // whose fetch offsets have changed since the last request
	id, epoch  int32                // epoch 0 replaces the session that has this id
}

func (s *session) add(p *partition) { s.partitions[p.key], s.epoch = p, 0 }

func (s *session) remove(p *partition) {
	delete(s.partitions, p.key)
	s.epoch = 0
}

// find returns nil for a partition that is not in the session.
func (s *session) find(row *source.Fetched) *partition {
	return s.partitions[key{cmp.Or(row.Topic, s.names[row.TopicID]), row.Partition}]
}

// request returns the next request. Within a session, the source rotates the partitions itself.
func (s *session) request(maxBytes int64) source.FetchRequest {
	listed := s.advanced
	s.advanced = s.advanced[:0]
	if s.epoch == 0 {
		listed = slices.SortedFunc(maps.Values(s.partitions), func(a, b *partition) int {
			return cmp.Or(cmp.Compare(a.turn, b.turn), compareKeys(a, b))
		})
		s.names = map[uuid.UUID]string{}
	}
	request := kmsg.NewPtrFetchRequest()
	request.SessionID, request.SessionEpoch, request.MinBytes, request.MaxBytes = s.id, s.epoch, 1, int32(maxBytes)
	for run := range topicRuns(listed) {
		topic := kmsg.FetchRequestTopic{Topic: run[0].topic, TopicID: run[0].sourceID}
		s.names[topic.TopicID] = topic.Topic
		for _, p := range run {
			row := kmsg.NewFetchRequestTopicPartition()
			// One partition may fill the reply: few large writes are cheaper than many small ones.
			row.Partition, row.CurrentLeaderEpoch, row.FetchOffset, row.PartitionMaxBytes = p.index, p.epoch, p.position(), request.MaxBytes
			if p.refused {
				row.PartitionMaxBytes = 1 // one batch is enough to try again
			}
			topic.Partitions = append(topic.Partitions, row)
		}
		request.Topics = append(request.Topics, topic)
	}
	return source.FetchRequest{FetchRequest: request, ByName: s.names[uuid.Nil] != "", Partitions: len(s.partitions)}
}

// answered takes the session id of a reply, which is 0 if the source keeps no session.
func (s *session) answered(id int32) {
	s.id, s.epoch = id, s.epoch%math.MaxInt32+1
	if id == 0 {
		s.epoch = 0
	}
}

func compareKeys(a, b *partition) int {
	return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.index, b.index))
}

func sortedByKey(partitions []*partition) []*partition {
	return slices.SortedFunc(slices.Values(partitions), compareKeys)
}

// topicRuns yields the runs of adjacent partitions that have the same topic.
func topicRuns(partitions []*partition) iter.Seq[[]*partition] {
	return func(yield func([]*partition) bool) {
		for first, end := 0, 1; first < len(partitions); first, end = end, end+1 {
			for end < len(partitions) && partitions[end].topic == partitions[first].topic {
				end++
			}
			if !yield(partitions[first:end]) {
				return
			}
		}
	}
}
