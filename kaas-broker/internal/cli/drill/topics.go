package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/logdirs"
)

const (
	partitionsPerBroker = 2
	replicationFactor   = 3
	// retention also bounds what a drill leaves behind if it is killed.
	retention = 24 * time.Hour
)

// replicas pins a partition to the first broker of its list. Only Apache Kafka keeps copies on the others.
func (s *session) replicas(partition int32) (ids []int32) {
	for i := range min(replicationFactor, len(s.brokers)) {
		ids = append(ids, s.brokers[(int(partition)+i)%len(s.brokers)].ID)
	}
	return ids
}

// volumes lists the volumes that get a topic. The empty name leaves the choice to the cluster.
func (s *session) volumes(ctx context.Context) (names []string) {
	if !s.isKaas {
		return []string{""}
	}
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	view, err := logdirs.LookAt(ctx, s.client, s.brokerIDs())
	if err != nil {
		s.Notice("warning: the drill may miss a volume: " + err.Error())
		return []string{""}
	}
	for i := range view.Volumes {
		if v := &view.Volumes[i]; v.Cordoned {
			s.Notice(fmt.Sprintf("warning: the volume %s is left out, because it is cordoned", v.Name))
		} else {
			names = append(names, v.Name)
		}
	}
	if len(names) == 0 {
		return []string{""}
	}
	return names
}

// createTopic adds the workload to the session, unless its topic certainly does not exist. The topic
// inherits the cluster's settings for durability, which are a subject of the test.
func (s *session) createTopic(ctx context.Context, w *workload) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	topic := kmsg.CreateTopicsRequestTopic{Topic: w.topic, NumPartitions: -1, ReplicationFactor: -1, Configs: []kmsg.CreateTopicsRequestTopicConfig{
		{Name: "cleanup.policy", Value: new("delete")},
		{Name: "retention.bytes", Value: new("-1")},
		{Name: "retention.ms", Value: new(strconv.FormatInt(retention.Milliseconds(), 10))},
		{Name: "segment.ms", Value: new(strconv.FormatInt(retention.Milliseconds()/4, 10))},
		{Name: "message.timestamp.type", Value: new("CreateTime")},
	}}
	if w.volume != "" {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: "kaas.volumes", Value: &w.volume})
	}
	for partition := range w.partitions {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: partition, Replicas: s.replicas(partition)})
	}
	// An interrupt waits for the response, because the topic could otherwise appear after the cleanup.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.Timeout)
	defer cancel()
	request := &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{topic}, TimeoutMillis: int32(min(s.Timeout, time.Hour).Milliseconds())}
	response, err := request.RequestWith(ctx, s.client)
	if err == nil && len(response.Topics) == 1 {
		result := response.Topics[0]
		err = admin.WithMessage(kerr.ErrorForCode(result.ErrorCode), *cmp.Or(result.ErrorMessage, new("")))
	}
	if errors.Is(err, kerr.TopicAlreadyExists) { // the name is random, so the client has repeated the request
		err = nil
	}
	if !isDenied(err) {
		s.workloads = append(s.workloads, w)
	}
	return err
}

// remove deletes the session's topics and groups, and names what stays.
func (s *session) remove(ctx context.Context) {
	client := kadm.NewClient(s.client)
	for _, name := range s.topics() {
		err := s.await(ctx, s.Timeout, "deleting the topic "+name, func(ctx context.Context) error {
			_, err := client.DeleteTopic(ctx, name)
			return ignore(err, kerr.UnknownTopicOrPartition)
		})
		if err != nil {
			s.Notice(fmt.Sprintf("warning: %v; run kaas topics delete %s", err, name))
		}
		err = s.await(ctx, s.Timeout, "deleting the group "+name, func(ctx context.Context) error {
			_, err := client.DeleteGroup(ctx, name)
			return ignore(err, kerr.GroupIDNotFound)
		})
		if err != nil {
			s.Notice(fmt.Sprintf("warning: %v; run kaas groups delete %s", err, name))
		}
	}
}

func ignore(err, harmless error) error {
	if errors.Is(err, harmless) {
		return nil
	}
	return err
}
