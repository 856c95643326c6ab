package brokertest

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// MoveLeader makes a running broker the leader of a partition, as kafka-reassign-partitions.sh does,
// and waits until all running brokers name it. The old leader then answers NOT_LEADER_OR_FOLLOWER.
func (c *Cluster) MoveLeader(topic string, partition int32, to *Broker) {
	c.t.Helper()
	what := fmt.Sprintf("move the leader of %s-%d", topic, partition)
	if to == nil || !slices.ContainsFunc(c.brokers, func(b *Broker) bool { return b.node == to.node }) {
		c.t.Fatalf("%s: the broker is not one of this cluster", what)
	}
	c.Leader(topic, partition) // it exists
	await(c.t, what, func(ctx context.Context) error { return to.reassign(ctx, topic, partition) })
	await(c.t, what, func(ctx context.Context) error {
		leaders, err := c.leaders(ctx, topic)
		if err == nil && leaders[partition].node != to.node {
			return fmt.Errorf("broker %d still leads it", leaders[partition].id)
		}
		return err
	})
}

// reassign puts b first among a partition's replicas, and keeps their number.
func (b *Broker) reassign(ctx context.Context, topic string, partition int32) error {
	r := b.running.Load()
	if r == nil {
		return permanentError{fmt.Errorf("broker %d is stopped", b.id)}
	}
	view, err := r.metadata(ctx, topic)
	if err != nil {
		return err
	}
	partitions := view.Topics[0].Partitions
	i := slices.IndexFunc(partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Partition == partition })
	if i < 0 {
		return errors.New("the new leader does not know the partition")
	}
	replicas := []int32{b.id}
	for _, id := range partitions[i].Replicas {
		if id != b.id && len(replicas) < len(partitions[i].Replicas) && !slices.Contains(partitions[i].OfflineReplicas, id) {
			replicas = append(replicas, id)
		}
	}
	request := &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 30_000, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: partition, Replicas: replicas}},
	}}}
	request.AllowReplicationFactorChange = true
	response := &kmsg.AlterPartitionAssignmentsResponse{}
	if err := b.askController(ctx, request, response); err != nil {
		return err
	}
	if err := responseError(response.ErrorCode, response.ErrorMessage); err != nil {
		return err
	}
	result := response.Topics[0].Partitions[0]
	return responseError(result.ErrorCode, result.ErrorMessage)
}

// runningBroker returns the run of the cluster's broker with an id, or of the single broker.
func (b *Broker) runningBroker(id int32) (*run, error) {
	for _, other := range b.peers() {
		if r := other.running.Load(); r != nil && other.id == id {
			return r, nil
		}
	}
	return nil, fmt.Errorf("broker %d is not running", id)
}

// anyRunning returns the run of b or of another broker of its cluster.
func (b *Broker) anyRunning() (*run, error) {
	for _, other := range b.peers() {
		if r := other.running.Load(); r != nil {
			return r, nil
		}
	}
	return nil, errStopped
}

// peers includes b.
func (b *Broker) peers() []*Broker {
	if b.cluster == nil {
		return []*Broker{b}
	}
	return b.cluster.brokers
}
