package admin

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The timestamps of ListOffsets that stand for the ends of a partition.
const (
	latestTimestamp   int64 = -1
	earliestTimestamp int64 = -2
)

// timestampOf is never negative, because negative timestamps are commands.
func timestampOf(at time.Time) int64 { return max(at.UnixMilli(), 0) }

// listedOffsets are the results of listOffsets for several topics.
type listedOffsets struct {
	offsets kadm.ListedOffsets
	errs    map[string]error
}

func (l listedOffsets) of(topic string, partition int32) (int64, error) {
	return offsetOf(l.offsets, l.errs[topic], topic, partition)
}

// within returns the result of a search by time, between the offsets that a partition had before the
// search. It is the end if no record is that new.
func (l listedOffsets) within(topic string, p Partition) (int64, error) {
	offset, err := l.of(topic, p.Partition)
	if err != nil || offset < 0 {
		return p.EndOffset, err
	}
	return max(min(offset, p.EndOffset), p.StartOffset), nil
}

// offsetsOfAll lists the offsets of topics at a timestamp with one request to each leader. Only a topic
// that then lacks an offset gets requests of its own, which wait for its leaders or find the cause.
func (c *Client) offsetsOfAll(ctx context.Context, topics []*Topic, timestamp func(topic string) int64) listedOffsets {
	all := listedOffsets{kadm.ListedOffsets{}, map[string]error{}}
	if len(topics) > 1 {
		all.offsets = c.listOnce(ctx, topics, timestamp)
	}
	for _, t := range topics {
		if len(t.Partitions) > 0 && len(all.offsets[t.Name]) == len(t.Partitions) {
			continue
		}
		listed, err := c.offsetsAtTimestamp(ctx, t.Name, timestamp(t.Name))
		all.offsets[t.Name], all.errs[t.Name] = listed[t.Name], err
	}
	return all
}

// boundsOf lists the start and end offsets of topics, which need not exist.
func (c *Client) boundsOf(ctx context.Context, names []string) (starts, ends listedOffsets) {
	known := map[string]*Topic{}
	if len(names) > 1 {
		found, _ := c.lookUp(ctx, names) // offsetsOfAll finds the cause
		for _, t := range foundTopics(found) {
			known[t.Name] = t
		}
	}
	topics := make([]*Topic, len(names))
	for i, name := range names {
		topics[i] = cmp.Or(known[name], &Topic{Name: name})
	}
	return c.boundsOfAll(ctx, topics)
}

func (c *Client) boundsOfAll(ctx context.Context, topics []*Topic) (starts, ends listedOffsets) {
	starts = c.offsetsOfAll(ctx, topics, func(string) int64 { return earliestTimestamp })
	ends = c.offsetsOfAll(ctx, topics, func(string) int64 { return latestTimestamp })
	return starts, ends
}

// listOnce leaves out the partitions that fail, and the topics that lack a leader.
func (c *Client) listOnce(ctx context.Context, topics []*Topic, timestamp func(topic string) int64) kadm.ListedOffsets {
	ctx, cancel := withPartOf(ctx, checkTimeout)
	defer cancel()
	request := kmsg.NewPtrListOffsetsRequest()
	request.TimeoutMillis = c.timeoutMillis
	for _, t := range topics {
		if len(t.Partitions) == 0 || slices.ContainsFunc(t.Partitions, func(p Partition) bool { return p.Leader < 0 }) {
			continue
		}
		row := kmsg.ListOffsetsRequestTopic{Topic: t.Name}
		for _, p := range t.Partitions {
			partition := kmsg.NewListOffsetsRequestTopicPartition()
			partition.Partition, partition.Timestamp = p.Partition, timestamp(t.Name)
			row.Partitions = append(row.Partitions, partition)
		}
		request.Topics = append(request.Topics, row)
	}
	offsets := kadm.ListedOffsets{}
	if len(request.Topics) == 0 {
		return offsets
	}
	for _, shard := range c.raw.RequestSharded(ctx, request) {
		response, answered := shard.Resp.(*kmsg.ListOffsetsResponse)
		if shard.Err != nil || !answered {
			continue
		}
		for _, t := range response.Topics {
			if offsets[t.Topic] == nil {
				offsets[t.Topic] = map[int32]kadm.ListedOffset{}
			}
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 {
					offsets[t.Topic][p.Partition] = kadm.ListedOffset{Topic: t.Topic, Partition: p.Partition, Offset: p.Offset}
				}
			}
		}
	}
	return offsets
}

func (c *Client) offsetsAtTimestamp(ctx context.Context, topic string, timestamp int64) (kadm.ListedOffsets, error) {
	switch timestamp {
	case earliestTimestamp:
		return c.listOffsets(ctx, topic, c.adm.ListStartOffsets)
	case latestTimestamp:
		return c.listOffsets(ctx, topic, c.adm.ListEndOffsets)
	default:
		return c.listOffsets(ctx, topic, func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
			return c.adm.ListOffsetsAfterMilli(ctx, timestamp, topics...)
		})
	}
}
