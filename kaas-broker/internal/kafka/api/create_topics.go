package api

// CreateTopics, key 19, v0-v7 (KIP-464: -1 for defaults, KIP-525: settings in the response,
// KIP-516: topic ids).
//
// Checks run in Kafka's order: name, existence, settings, replication factor or assignment,
// partition count. Each topic succeeds or fails by itself, but a request for more than 10,000
// partitions is refused as a whole. The response is sent once the topic is durable, and its
// partitions are served or the request has timed out. The first replica of a manual assignment
// leads the partition until that broker stops or fails.
//
// Deviations:
//   - Each partition has one copy, on shared storage. A replication factor above the number of
//     brokers is therefore accepted (Kafka: INVALID_REPLICATION_FACTOR), and the response has the
//     factor that Metadata shows.
//   - The replica lists of a manual assignment may differ in length.
//   - validate_only returns no topic id (Kafka: one that is never used).
//   - Two names in one request that differ only in dots and underscores collide.
//   - A topic has at most 10,000 partitions.

import (
	"cmp"
	"context"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// creation is the state of one topic of a request.
type creation struct {
	wanted *kmsg.CreateTopicsRequestTopic
	new    metastore.NewTopic
	topic  *catalog.Topic // the result
	err    error
}

func (h *Handlers) createTopics(ctx context.Context, r *protocol.Request, request *kmsg.CreateTopicsRequest) (kmsg.Response, error) {
	creations := h.planTopics(ctx, r.Conn, request)
	client := deadlineOf(r, request.TimeoutMillis)
	h.executeCreations(withPlanned(ctx, &request.UnknownTags, request.ValidateOnly), client, creations, request.ValidateOnly)
	response := responseTo[*kmsg.CreateTopicsResponse](request)
	describer := topicconfig.NewDescriber(h.values())
	for _, c := range creations {
		if c.err == nil && !request.ValidateOnly {
			h.awaitServed(ctx, c.topic, 0, client.until)
		}
		response.Topics = append(response.Topics, h.createdTopic(ctx, r.Conn, describer, c))
	}
	return response, ctx.Err()
}

// planTopics validates the request without changing anything. A duplicate name gets one row.
func (h *Handlers) planTopics(ctx context.Context, conn *protocol.Conn, request *kmsg.CreateTopicsRequest) []*creation {
	twice := repeated(request.Topics, func(t *kmsg.CreateTopicsRequestTopic) string { return t.Topic })
	anyTopic := h.hasClusterACL(conn, auth.Create)
	snapshot := h.Catalog.Snapshot()
	answered := map[string]bool{}
	var creations []*creation
	var total partitionCount
	for i := range request.Topics {
		c := &creation{wanted: &request.Topics[i]}
		switch name := c.wanted.Topic; {
		case answered[name]:
			continue
		case twice[name]:
			answered[name] = true
			c.err = errTopicTwice
		case !anyTopic && !h.mayTopic(conn, auth.Create, name):
			c.err = refuse(kerr.TopicAuthorizationFailed, "Authorization failed.")
		default:
			if topic, made := h.Topics.Made(ctx, name); made {
				c.topic = topic
				break
			}

			c.new, c.err = h.planTopic(snapshot, c.wanted)
			total.add(c.new.Partitions)
		}
		creations = append(creations, c)
	}
	if total.tooMany() {
		for _, c := range creations {
			if c.err == nil {
				c.err = errTooManyPartitions
			}
		}
	}
	return creations
}

// planTopic returns the topic that the client wants. The metadata store validates it again, under
// its lock.
func (h *Handlers) planTopic(snapshot *catalog.Snapshot, wanted *kmsg.CreateTopicsRequestTopic) (metastore.NewTopic, error) {
	plan := metastore.NewTopic{Name: wanted.Topic, ReplicationFactor: int32(max(wanted.ReplicationFactor, 0))}
	if err := checkNewName(snapshot, wanted.Topic); err != nil {
		return plan, err
	}
	var err error
	if plan.Config, err = h.topicOverrides(wanted.Configs); err != nil {
		return plan, err
	}
	plan.Partitions, err = h.partitionsOf(wanted)
	if err != nil || len(wanted.ReplicaAssignment) == 0 {
		return plan, err
	}
	plan.Replicas = make([][]int32, plan.Partitions)
	for _, partition := range wanted.ReplicaAssignment {
		plan.Replicas[partition.Partition] = partition.Replicas
	}
	plan.ReplicationFactor = int32(len(plan.Replicas[0]))
	return plan, nil
}

func checkNewName(snapshot *catalog.Snapshot, name string) error {
	if err := catalog.ValidateName(name); err != nil {
		return err
	}
	if other, taken := snapshot.Collision(name); taken {
		return refuse(kerr.InvalidTopicException, "topic %s differs from the existing topic %s in dots and underscores only", name, other)
	}
	if _, exists := snapshot.ByName(name); exists {
		return refuse(kerr.TopicAlreadyExists, "Topic '%s' already exists.", name) // scripts search for Kafka's text
	}
	return nil
}

// topicOverrides are the topic's own values. If a key is given twice, the last value wins.
func (h *Handlers) topicOverrides(configs []kmsg.CreateTopicsRequestTopicConfig) (map[string]string, error) {
	overrides := make(map[string]string, len(configs))
	var missing []string
	for _, config := range configs {
		if config.Value == nil {
			missing = append(missing, config.Name)
			continue
		}
		overrides[config.Name] = *config.Value
	}
	if len(missing) > 0 {
		return nil, refuse(kerr.InvalidConfig, "configuration without a value: %s", strings.Join(missing, ", "))
	}
	return overrides, invalidConfig(topicconfig.Validate(h.values(), overrides))
}

// partitionsOf returns the partition count of a new topic.
func (h *Handlers) partitionsOf(wanted *kmsg.CreateTopicsRequestTopic) (int32, error) {
	const byDefault = -1
	replicas, partitions := wanted.ReplicationFactor, wanted.NumPartitions
	switch {
	case len(wanted.ReplicaAssignment) > 0 && (replicas != byDefault || partitions != byDefault):
		return 0, refuse(kerr.InvalidRequest, "with a manual assignment, number of partitions and replication factor have to be -1")
	case len(wanted.ReplicaAssignment) > 0:
		return h.assignedPartitions(wanted.ReplicaAssignment)
	case replicas < byDefault || replicas == 0:
		return 0, refuse(kerr.InvalidReplicationFactor, "the replication factor has to be above 0, or -1 for the default")
	case partitions < byDefault || partitions == 0:
		return 0, refuse(kerr.InvalidPartitions, "the number of partitions has to be above 0, or -1 for the default")
	case partitions == byDefault:
		return h.Config.Topics.Partitions, nil
	}
	return partitions, nil
}

// assignedPartitions counts the partitions of a manual assignment, which must be numbered from 0
// without a gap, in any order.
func (h *Handlers) assignedPartitions(assignment []kmsg.CreateTopicsRequestTopicReplicaAssignment) (int32, error) {
	seen := make(map[int32]bool, len(assignment))
	for _, partition := range assignment {
		if seen[partition.Partition] {
			return 0, refuse(kerr.InvalidReplicaAssignment, "partition %d is assigned more than once", partition.Partition)
		}
		seen[partition.Partition] = true
		if err := h.checkReplicas(partition.Replicas); err != nil {
			return 0, err
		}
	}
	for index := range int32(len(assignment)) {
		if !seen[index] {
			return 0, refuse(kerr.InvalidReplicaAssignment, "assigned partitions have to be numbered from 0 without a gap; %d is missing", index)
		}
	}
	return int32(len(assignment)), nil
}

// executeCreations creates all valid topics, as one change.
func (h *Handlers) executeCreations(ctx context.Context, client requestDeadline, creations []*creation, validateOnly bool) {
	var plans []metastore.NewTopic
	var planned []*creation
	for _, c := range creations {
		if c.err == nil && c.topic == nil {
			plans, planned = append(plans, c.new), append(planned, c)
		}
	}
	if len(plans) == 0 {
		return
	}
	err := client.change(ctx, func(ctx context.Context) {
		for i, outcome := range h.Topics.CreateTopics(ctx, plans, validateOnly) {
			planned[i].topic, planned[i].err = outcome.Topic, timely(ctx, outcome.Err)
		}
	})
	for _, c := range planned {
		c.err = cmp.Or(err, c.err)
	}
}

// createdTopic is the response for one topic. It includes the configuration only if the client may
// describe that.
func (h *Handlers) createdTopic(ctx context.Context, conn *protocol.Conn, describer *topicconfig.Describer, c *creation) kmsg.CreateTopicsResponseTopic {
	row := kmsg.NewCreateTopicsResponseTopic()
	row.Topic, row.Configs = c.wanted.Topic, []kmsg.CreateTopicsResponseTopicConfig{}
	row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, c.wanted.Topic, c.err)
	if c.err != nil {
		return row
	}
	row.TopicID = c.topic.ID
	if !h.hasACL(conn, auth.DescribeConfigs, auth.Topic, c.topic.Name) {
		row.ConfigErrorCode = kerr.TopicAuthorizationFailed.Code
		return row
	}
	row.NumPartitions, row.ReplicationFactor = c.topic.Partitions, int16(replicaCount(c.topic, 0, len(h.Cluster.Brokers())))
	for _, entry := range describer.Describe(c.topic.Overrides, nil) {
		config := kmsg.NewCreateTopicsResponseTopicConfig()
		config.Name, config.Value, config.Source = entry.Name, entry.Value, int8(entry.Source)
		config.ReadOnly, config.IsSensitive = entry.ReadOnly, entry.Sensitive
		row.Configs = append(row.Configs, config)
	}
	return row
}
