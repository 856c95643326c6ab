package admin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// PartitionTiers describes a partition of a tiered topic. -1 stands for an unknown number. Only kaas
// reports the sizes, to clients with Describe on the cluster.
type PartitionTiers struct {
	adminapi.TierSizes

	LocalStartOffset int64 `json:"localStartOffset"`
	LastTieredOffset int64 `json:"lastTieredOffset"` // also -1 before the first upload
}

func (c *Client) addTiers(ctx context.Context, topics []*Topic) {
	if len(topics) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	starts, startErr := c.adm.ListLocalLogStartOffsets(ctx, namesOfTopics(topics)...)
	lasts, lastErr := c.adm.ListLatestRemoteOffsets(ctx, namesOfTopics(topics)...)
	asked, tiers := make([]kmsg.DescribeLogDirsRequestTopic, len(topics)), map[topicPartition]*PartitionTiers{}
	var leaders []int32
	for at, t := range topics {
		asked[at].Topic = t.Name
		for i := range t.Partitions {
			p := &t.Partitions[i]
			p.Tiers = &PartitionTiers{TierSizes: adminapi.TierSizes{LocalBytes: -1, RemoteBytes: -1, CopyLagBytes: -1}}
			p.Tiers.LocalStartOffset, _ = offsetOf(starts, startErr, t.Name, p.Partition)
			p.Tiers.LastTieredOffset, _ = offsetOf(lasts, lastErr, t.Name, p.Partition)
			asked[at].Partitions = append(asked[at].Partitions, p.Partition)
			tiers[topicPartition{t.Name, p.Partition}] = p.Tiers
			if p.Leader >= 0 && !slices.Contains(leaders, p.Leader) {
				leaders = append(leaders, p.Leader)
			}
		}
	}
	for _, reported := range c.tierSizes(ctx, leaders, asked) {
		if p := tiers[topicPartition{reported.Topic, reported.Partition}]; p != nil {
			p.TierSizes = reported.TierSizes
		}
	}
}

// RemoteDeletion begins the warning of a change that disables tiered storage.
const RemoteDeletion = "disabling tiered storage deletes"

// remoteDeletionWarnings leaves offsets unnamed if their brokers do not answer.
func (c *Client) remoteDeletionWarnings(ctx context.Context, topics []string) map[string][]string {
	warnings := map[string][]string{}
	if len(topics) == 0 { // kadm would list all
		return warnings
	}
	starts, _ := c.adm.ListStartOffsets(ctx, topics...)
	locals, localErr := c.adm.ListLocalLogStartOffsets(ctx, topics...)
	for _, topic := range topics {
		var ranges []string
		for _, partition := range slices.Sorted(maps.Keys(starts[topic])) {
			start := starts[topic][partition]
			if local, _ := offsetOf(locals, localErr, topic, partition); start.Err == nil && local > start.Offset {
				ranges = append(ranges, fmt.Sprintf("offsets %d to %d of partition %d", start.Offset, local-1, partition))
			}
		}
		warning := fmt.Sprintf("%s all records of %s that are only in remote storage", RemoteDeletion, topic)
		if len(ranges) > 0 {
			warning += ": " + strings.Join(ranges, ", ")
		}
		warnings[topic] = []string{warning}
	}
	return warnings
}

// tierSizes asks about some topics, or with nil about all. It leaves out the brokers that do not answer.
func (c *Client) tierSizes(ctx context.Context, brokers []int32, topics []kmsg.DescribeLogDirsRequestTopic) []adminapi.TieredPartition {
	lists := make([][]adminapi.TieredPartition, len(brokers))
	var requests sync.WaitGroup
	for i, id := range brokers {
		requests.Go(func() {
			request := kmsg.NewPtrDescribeLogDirsRequest()
			request.Topics = topics
			adminapi.Put[[]adminapi.TieredPartition](&request.UnknownTags, nil)
			if response, err := request.RequestWith(ctx, route.To(ctx, c.raw, id)); err == nil {
				lists[i], _, _ = adminapi.Get[[]adminapi.TieredPartition](&response.UnknownTags)
			}
		})
	}
	requests.Wait()
	return slices.Concat(lists...)
}
