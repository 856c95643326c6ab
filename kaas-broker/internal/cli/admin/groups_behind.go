package admin

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"
)

const (
	parallelFetches = 16
	// fetchWaitMillis passes only while a broker has to load the records, as from remote storage.
	fetchWaitMillis = 200
)

// AddBehind sets the age of each partition's next record. That fetches a batch of each partition
// with lag. A failure, such as a missing Read ACL, only leaves the age unknown.
func (c *Client) AddBehind(ctx context.Context, groups []Group) {
	topics, _ := c.adm.ListTopicsWithInternal(ctx)
	var fetches errgroup.Group
	fetches.SetLimit(parallelFetches)
	now := time.Now()
	for _, g := range groups {
		for i := range g.Partitions {
			p := &g.Partitions[i]
			p.BehindMs = new(int64(-1))
			if topic, found := topics[p.Topic]; found && p.Error == "" && p.Lag >= 0 {
				fetches.Go(func() error {
					*p.BehindMs = c.ageOfNext(ctx, topic, p, now)
					return nil
				})
			}
		}
	}
	_ = fetches.Wait()
}

// ageOfNext returns milliseconds, 0 if only transaction markers are left, and -1 for unknown.
func (c *Client) ageOfNext(ctx context.Context, topic kadm.TopicDetail, p *PartitionLag, now time.Time) int64 {
	leader := c.raw.Broker(int(topic.Partitions[p.Partition].Leader))
	for offset := p.next; p.Lag > 0 && offset < p.EndOffset; {
		// Only the first partition of a request may exceed its limit, so each gets its own request.
		row, request := kmsg.NewFetchRequestTopicPartition(), kmsg.NewPtrFetchRequest()
		row.Partition, row.FetchOffset, row.PartitionMaxBytes = p.Partition, offset, 4<<10
		request.Topics = []kmsg.FetchRequestTopic{{Topic: p.Topic, TopicID: topic.ID, Partitions: []kmsg.FetchRequestTopicPartition{row}}}
		request.MinBytes, request.MaxWaitMillis = 1, fetchWaitMillis
		response, err := request.RequestWith(ctx, leader)
		if err == nil && len(response.Topics) == 0 && response.ThrottleMillis > 0 {
			continue // the client waits before its next request
		}
		if err != nil || len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 {
			return -1
		}
		answer := &response.Topics[0].Partitions[0]
		fetched, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: offset}, answer, kgo.DefaultDecompressor(), nil)
		switch {
		case len(fetched.Records) > 0 && fetched.Records[0].Timestamp.UnixMilli() >= 0:
			return max(now.Sub(fetched.Records[0].Timestamp).Milliseconds(), 0)
		case len(fetched.Records) > 0, fetched.Err != nil, next == offset && len(answer.RecordBatches) > 0:
			return -1
		}
		offset = next
	}
	return 0
}
