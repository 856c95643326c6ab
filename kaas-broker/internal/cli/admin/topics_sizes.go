package admin

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// sizeTimeout keeps a stalled broker or volume from holding up a list of topics.
const sizeTimeout = 3 * time.Second

// partitionSizes returns the local bytes of each partition at its leader, or -1 if they are unknown.
func (c *Client) partitionSizes(ctx context.Context, leaders map[topicPartition]int32) map[topicPartition]int64 {
	ctx, cancel := withPartOf(ctx, sizeTimeout)
	defer cancel()
	sizes, led := map[topicPartition]int64{}, map[int32]map[string][]int32{}
	for at, leader := range leaders {
		if sizes[at] = -1; led[leader] == nil {
			led[leader] = map[string][]int32{}
		}
		led[leader][at.topic] = append(led[leader][at.topic], at.partition)
	}
	// Asking without the ACL would put a denial into the audit log for each list of topics.
	if delete(led, -1); len(led) == 0 || clusterDenies(ctx, c.raw, kmsg.ACLOperationDescribe) {
		return sizes
	}
	var (
		requests sync.WaitGroup
		mu       sync.Mutex
	)
	for leader, topics := range led {
		requests.Go(func() {
			request := kmsg.NewPtrDescribeLogDirsRequest()
			for topic, partitions := range topics {
				request.Topics = append(request.Topics, kmsg.DescribeLogDirsRequestTopic{Topic: topic, Partitions: partitions})
			}
			response, err := request.RequestWith(ctx, route.To(ctx, c.raw, leader))
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			for _, dir := range response.Dirs {
				for _, t := range dir.Topics {
					for _, p := range t.Partitions {
						if !p.IsFuture {
							sizes[topicPartition{t.Topic, p.Partition}] = p.Size
						}
					}
				}
			}
		})
	}
	requests.Wait()
	return sizes
}

func (c *Client) addSizes(ctx context.Context, topics []*Topic) {
	leaders := map[topicPartition]int32{}
	for _, t := range topics {
		for _, p := range t.Partitions {
			leaders[topicPartition{t.Name, p.Partition}] = p.Leader
		}
	}
	sizes := c.partitionSizes(ctx, leaders)
	for _, t := range topics {
		for i, p := range t.Partitions {
			t.Partitions[i].Bytes = sizes[topicPartition{t.Name, p.Partition}]
		}
	}
}
