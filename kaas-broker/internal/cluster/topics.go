package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
)

// forwardedTopics is Topics for a member. It sends the changes that a broker makes on its own behalf
// to the controller: topics that are created automatically, and the targets of moves.
type forwardedTopics struct {
	*metastore.Access
	forwarder *forwarder
	catalog   *catalog.Catalog
}

// CreateTopics expects that the caller has authorized the creation.
func (t forwardedTopics) CreateTopics(ctx context.Context, topics []metastore.NewTopic, validateOnly bool) []metastore.Outcome {
	response, err := t.forwarder.sendInternal(ctx, createTopicsRequest(ctx, topics, validateOnly))
	if errors.Is(err, errLocal) {
		return t.Access.CreateTopics(ctx, topics, validateOnly)
	}
	if err != nil {
		return slices.Repeat([]metastore.Outcome{{Err: err}}, len(topics))
	}
	results := response.(*kmsg.CreateTopicsResponse).Topics
	if len(results) != len(topics) {
		return slices.Repeat([]metastore.Outcome{{Err: kerr.UnknownServerError}}, len(topics))
	}
	outcomes := make([]metastore.Outcome, len(topics))
	for i := range results {
		outcomes[i].Topic, outcomes[i].Err = t.created(ctx, &results[i])
	}
	return outcomes
}

func createTopicsRequest(ctx context.Context, topics []metastore.NewTopic, validateOnly bool) *kmsg.CreateTopicsRequest {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version, request.ValidateOnly, request.TimeoutMillis = 7, validateOnly, int32(forwardTimeout.Milliseconds())
	if deadline, bounded := ctx.Deadline(); bounded {
		request.TimeoutMillis = int32(time.Until(deadline).Milliseconds())
	}
	for _, n := range topics {
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = n.Name, n.Partitions, int16(cmp.Or(n.ReplicationFactor, -1))
		for partition, replicas := range n.Replicas {
			topic.NumPartitions, topic.ReplicationFactor = -1, -1
			topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(partition), Replicas: replicas})
		}
		for name, value := range n.Config {
			topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
		}
		request.Topics = append(request.Topics, topic)
	}
	return request
}

// created waits until this broker's catalog has a topic that the controller has created.
func (t forwardedTopics) created(ctx context.Context, result *kmsg.CreateTopicsResponseTopic) (*catalog.Topic, error) {
	if result.ErrorCode == kerr.TopicAlreadyExists.Code {
		return nil, metastore.ErrTopicExists
	}
	if err := kerr.ErrorForCode(result.ErrorCode); err != nil {
		if result.ErrorMessage != nil {
			err = &controllerError{err, *result.ErrorMessage}
		}
		return nil, err
	}
	var topic *catalog.Topic
	_, err := t.catalog.Wait(ctx, func(s *catalog.Snapshot) (known bool) {
		topic, known = s.ByName(result.Topic)
		return known
	})
	return topic, err
}

// controllerError is a Kafka error with the active controller's message.
type controllerError struct {
	code    error
	message string
}

func (e *controllerError) Error() string { return e.message }
func (e *controllerError) Unwrap() error { return e.code }

// SetTargets expects that the caller has authorized the moves, and leads the partitions.
func (t forwardedTopics) SetTargets(ctx context.Context, targets []metastore.Target) []error {
	response, err := t.forwarder.sendInternal(ctx, api.TargetsRequest(targets))
	if errors.Is(err, errLocal) {
		return t.Access.SetTargets(ctx, targets)
	}
	if err != nil {
		return slices.Repeat([]error{err}, len(targets))
	}
	return targetErrors(targets, response.(*kmsg.AlterReplicaLogDirsResponse))
}

// targetErrors finds the result of each target.
func targetErrors(targets []metastore.Target, response *kmsg.AlterReplicaLogDirsResponse) []error {
	type key struct {
		topic     string
		partition int32
	}
	codes := map[key]int16{}
	for _, topic := range response.Topics {
		for _, result := range topic.Partitions {
			codes[key{topic.Topic, result.Partition}] = result.ErrorCode
		}
	}
	errs := make([]error, len(targets))
	for i, t := range targets {
		code, answered := codes[key{t.Topic, t.Partition}]
		errs[i] = kerr.ErrorForCode(code)
		if !answered {
			errs[i] = kerr.UnknownServerError
		}
	}
	return errs
}
