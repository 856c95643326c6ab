package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// TopicSummary is a topic in a list.
type TopicSummary struct {
	Name       string `json:"name"`
	Internal   bool   `json:"internal,omitempty"`
	Partitions int    `json:"partitions"`
	Replicas   int    `json:"replicas"`
	Error      string `json:"error,omitempty"`
	// Bytes is the sum of Partition.Bytes, or -1 if one is unknown.
	Bytes int64 `json:"bytes"`
}

// Topic is a topic with its partitions.
type Topic struct {
	Name       string      `json:"name"`
	ID         string      `json:"id,omitempty"` // in base64, as Kafka's tools print it
	Internal   bool        `json:"internal,omitempty"`
	Partitions []Partition `json:"partitions"`
	// Config holds the topic's overrides. It is nil if the client may not read them.
	Config map[string]string `json:"config"`
	Error  string            `json:"error,omitempty"`
}

// Partition is a partition of a Topic. -1 stands for an unknown number.
type Partition struct {
	Partition   int32   `json:"partition"`
	Leader      int32   `json:"leader"`
	LeaderEpoch int32   `json:"leaderEpoch"`
	Replicas    []int32 `json:"replicas"`
	ISR         []int32 `json:"isr"`
	StartOffset int64   `json:"startOffset"`
	EndOffset   int64   `json:"endOffset"`
	Error       string  `json:"error,omitempty"`
	// Tiers is set if the topic enables tiered storage.
	Tiers *PartitionTiers `json:"tiers,omitempty"`
	// Bytes is the size at the leader, without remote storage. It needs Describe on the cluster.
	Bytes int64 `json:"bytes"`
}

// TopicNames lists the topics that the client may describe, in order.
func (c *Client) TopicNames(ctx context.Context) ([]string, error) {
	topics, err := c.adm.ListTopicsWithInternal(ctx)
	return topics.Names(), err
}

// ListTopics lists the topics that the client may describe, in order.
func (c *Client) ListTopics(ctx context.Context, internal bool) ([]TopicSummary, error) {
	topics, err := c.adm.ListTopicsWithInternal(ctx)
	if err != nil {
		return nil, fmt.Errorf("list topics: %w", err)
	}
	leaders, bytes := map[topicPartition]int32{}, map[string]int64{}
	topics.EachPartition(func(p kadm.PartitionDetail) { leaders[topicPartition{p.Topic, p.Partition}] = p.Leader })
	for at, size := range c.partitionSizes(ctx, leaders) {
		bytes[at.topic] = plusKnown(bytes[at.topic], size, size >= 0)
	}
	list := []TopicSummary{}
	for _, t := range topics.Sorted() {
		if internal || !t.IsInternal {
			list = append(list, TopicSummary{t.Topic, t.IsInternal, len(t.Partitions), t.Partitions.NumReplicas(), errorText(t.Err), bytes[t.Topic]})
		}
	}
	return list, nil
}

// lookUp returns the metadata of topics, without offsets and settings, in the order of their names.
// kadm would fail as a whole if the client may not describe one of them.
func (c *Client) lookUp(ctx context.Context, names []string) ([]lookedUp, error) {
	wanted := []kmsg.MetadataRequestTopic{}
	for _, name := range unique(names) {
		wanted = append(wanted, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return c.metadata(ctx, wanted)
}

// metadata is lookUp for the topics of a request, in which nil means all.
func (c *Client) metadata(ctx context.Context, wanted []kmsg.MetadataRequestTopic) ([]lookedUp, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = wanted
	response, err := request.RequestWith(ctx, c.raw)
	if err != nil {
		return nil, fmt.Errorf("describe topics: %w", err)
	}
	var topics []lookedUp
	for _, t := range response.Topics {
		if t.Topic != nil {
			topics = append(topics, lookedUp{topicOf(t), kerr.ErrorForCode(t.ErrorCode)})
		}
	}
	slices.SortFunc(topics, func(a, b lookedUp) int { return cmp.Compare(a.Name, b.Name) })
	c.suggestTopics(ctx, topics)
	return topics, nil
}

type lookedUp struct {
	Topic

	err error
}

// foundTopics leaves out the topics that have an error.
func foundTopics(found []lookedUp) []*Topic {
	var topics []*Topic
	for i := range found {
		if found[i].err == nil {
			topics = append(topics, &found[i].Topic)
		}
	}
	return topics
}

func namesOfTopics(topics []*Topic) []string {
	names := make([]string, len(topics))
	for i, t := range topics {
		names[i] = t.Name
	}
	return names
}

// updateLeaders asks again for the leaders if addOffsets may have waited for an election.
func (c *Client) updateLeaders(ctx context.Context, topics []*Topic) {
	elected := map[string]*Topic{}
	for _, t := range topics {
		if slices.ContainsFunc(t.Partitions, func(p Partition) bool { return p.Leader < 0 && p.Error == "" }) {
			elected[t.Name] = t
		}
	}
	if len(elected) == 0 {
		return
	}
	found, _ := c.lookUp(ctx, slices.Collect(maps.Keys(elected)))
	for _, current := range found {
		t := elected[current.Name]
		if t == nil || current.ID != t.ID || len(current.Partitions) < len(t.Partitions) {
			continue
		}
		for i := range t.Partitions {
			p, now := &t.Partitions[i], current.Partitions[i]
			p.Leader, p.LeaderEpoch, p.Replicas, p.ISR = now.Leader, now.LeaderEpoch, now.Replicas, now.ISR
		}
	}
}

func topicOf(t kmsg.MetadataResponseTopic) Topic {
	topic := Topic{Name: *t.Topic, Internal: t.IsInternal, Partitions: []Partition{}}
	if t.TopicID != [16]byte{} {
		topic.ID = FormatTopicID(t.TopicID)
	}
	for _, p := range t.Partitions {
		topic.Partitions = append(topic.Partitions, Partition{
			Partition: p.Partition, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, StartOffset: -1, EndOffset: -1,
			Replicas: append([]int32{}, p.Replicas...), ISR: append([]int32{}, p.ISR...),
		})
	}
	slices.SortFunc(topic.Partitions, func(a, b Partition) int { return cmp.Compare(a.Partition, b.Partition) })
	return topic
}

// suggestTopics adds a similar name to the error of each topic that does not exist.
func (c *Client) suggestTopics(ctx context.Context, topics []lookedUp) {
	var known []string
	for i := range topics {
		t := &topics[i]
		if !errors.Is(t.err, kerr.UnknownTopicOrPartition) {
			continue
		}
		if known == nil {
			known, _ = c.TopicNames(ctx) // the error is complete without a suggestion
		}
		t.err = WithMessage(t.err, "no such topic"+didYouMean(t.Name, known))
	}
}

func didYouMean(name string, known []string) string {
	if nearest := configdef.Nearest(name, known); nearest != "" {
		return " (did you mean " + nearest + "?)"
	}
	return ""
}

// DescribeTopics describes topics with their offsets and overrides.
func (c *Client) DescribeTopics(ctx context.Context, names []string) ([]Topic, error) {
	found, err := c.lookUp(ctx, names)
	if err != nil {
		return nil, err
	}
	present := foundTopics(found)
	c.addOffsets(ctx, present...)
	c.updateLeaders(ctx, present)
	denied := c.addOverrides(ctx, found)
	c.addSizes(ctx, present)
	c.addTiers(ctx, slices.DeleteFunc(present, func(t *Topic) bool { return !topicconfig.Tiered(t.Config) }))
	for _, t := range denied {
		t.err = nil
	}
	return withErrors(found), nil
}

// DescribeSettings describes topics with their overrides, and without offsets and sizes. No names mean
// all topics but the internal ones. A topic whose overrides the client may not read has an Error.
func (c *Client) DescribeSettings(ctx context.Context, names []string) ([]Topic, error) {
	if len(names) > 0 {
		found, err := c.lookUp(ctx, names)
		c.addOverrides(ctx, found)
		return withErrors(found), err
	}
	found, err := c.metadata(ctx, nil)
	found = slices.DeleteFunc(found, func(t lookedUp) bool { return t.Internal })
	c.addOverrides(ctx, found)
	found = slices.DeleteFunc(found, func(t lookedUp) bool { return isDeleted(t.err) }) // since it was listed
	return withErrors(found), err
}

// addOverrides records each failure in its topic, and returns the topics whose failure is a missing ACL.
func (c *Client) addOverrides(ctx context.Context, found []lookedUp) (denied []*lookedUp) {
	described := c.describeConfigs(ctx, topicResources(namesOfTopics(foundTopics(found))), nil)
	for i := range found {
		t := &found[i]
		if t.err != nil {
			continue
		}
		d := described[TopicResource(t.Name)]
		t.err = d.err
		if d.err == nil {
			t.Config = overrides(d.settings)
		} else if errors.Is(d.err, kerr.TopicAuthorizationFailed) {
			denied = append(denied, t)
		}
	}
	return denied
}

func withErrors(found []lookedUp) []Topic {
	topics := make([]Topic, len(found))
	for i, t := range found {
		topics[i] = t.Topic
		topics[i].Error = errorText(t.err)
	}
	return topics
}

func (c *Client) addOffsets(ctx context.Context, topics ...*Topic) {
	starts, ends := c.boundsOfAll(ctx, topics)
	for _, t := range topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			var noStart, noEnd error
			p.StartOffset, noStart = starts.of(t.Name, p.Partition)
			p.EndOffset, noEnd = ends.of(t.Name, p.Partition)
			p.Error = errorText(cmp.Or(noStart, noEnd))
		}
	}
}

// offsetOf finds a partition in the result of listOffsets. The offset is -1 if there is an error.
func offsetOf(offsets kadm.ListedOffsets, listErr error, topic string, partition int32) (int64, error) {
	listed, found := offsets.Lookup(topic, partition)
	switch {
	case !found && listErr == nil && len(offsets[topic]) > 0:
		return -1, kerr.UnknownTopicOrPartition
	case !found:
		return -1, cmp.Or(listErr, ErrNoAnswer)
	case listed.Err != nil:
		return -1, listed.Err
	}
	return listed.Offset, nil
}
