package brokertest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Cluster is several brokers that run in this process and share one file system in memory.
type Cluster struct {
	t       reporter
	brokers []*Broker
	log     *testLog
}

// StartCluster runs n brokers with the ids 1 to n on free ports of 127.0.0.1 until the test ends.
// The options apply to each of them. It returns when every broker is ready and lists all others,
// and fails the test when that is not possible.
func StartCluster(t testing.TB, n int, options ...Option) *Cluster {
	t.Helper()
	return startCluster(t, n, options)
}

func startCluster(t reporter, n int, options []Option) *Cluster {
	t.Helper()
	if n < 1 {
		t.Fatalf("start cluster: it needs at least one broker, not %d", n)
	}
	s := newSettings(t, options)
	c := &Cluster{t: t, log: newTestLog(t, s.verbose)}
	memory := vfs.NewMem(s.memory)
	for i := range n {
		c.brokers = append(c.brokers, &Broker{t: t, cluster: c, node: &node{id: int32(i + 1), settings: s, memory: memory, log: c.log}})
	}
	t.Cleanup(c.cleanUp)
	for _, b := range c.brokers {
		b.startAnywhere()
	}
	c.awaitJoined(c.brokers...)
	return c
}

// cleanUp kills the brokers: stopping them in turn would move partitions for nothing.
func (c *Cluster) cleanUp() {
	kill(c.brokers...)
	c.log.finish()
}

// Bootstrap lists the addresses of all brokers, running or not.
func (c *Cluster) Bootstrap() []string {
	addresses := make([]string, len(c.brokers))
	for i, b := range c.brokers {
		addresses[i] = b.Addr()
	}
	return addresses
}

// ClusterID is the id that clients see; it stays the same over restarts.
func (c *Cluster) ClusterID() string { return c.brokers[0].ClusterID() }

// Brokers lists all brokers by id, running or not.
func (c *Cluster) Brokers() []*Broker { return slices.Clone(c.brokers) }

// Broker returns the broker with an id. It fails the test if there is none.
func (c *Cluster) Broker(id int32) *Broker {
	c.t.Helper()
	if id < 1 || int(id) > len(c.brokers) {
		c.t.Fatalf("no broker %d: the ids are 1 to %d", id, len(c.brokers))
	}
	return c.brokers[id-1]
}

// Controller waits until a running broker is the active controller, and returns it.
func (c *Cluster) Controller() *Broker {
	c.t.Helper()
	var controller *Broker
	await(c.t, "find the active controller", func(context.Context) (err error) {
		controller, _, err = c.controller()
		return err
	})
	return controller
}

func (c *Cluster) controller() (*Broker, *run, error) {
	var err error = errStopped
	for _, b := range c.brokers {
		if r := b.running.Load(); r != nil {
			if r.terms.Load() > 0 {
				return b, r, nil
			}
			err = errors.New("no running broker is the active controller")
		}
	}
	return nil, nil, err
}

// Leader waits until all running brokers name the same running broker as the leader of a partition,
// and returns it. After a Kill, that is when the failover is complete. It fails the test if the
// partition does not exist.
func (c *Cluster) Leader(topic string, partition int32) *Broker {
	c.t.Helper()
	var leader *Broker
	await(c.t, fmt.Sprintf("find the leader of %s-%d", topic, partition), func(ctx context.Context) error {
		leaders, err := c.leaders(ctx, topic)
		if leader = leaders[partition]; err == nil && leader == nil {
			return permanentError{errors.New("no such partition")}
		}
		if errors.Is(err, errUnknownEverywhere) {
			return permanentError{err}
		}
		return err
	})
	return leader
}

var errUnknownEverywhere = errors.New("no such topic")

// leaders returns the leaders of a topic's partitions if all running brokers agree on them.
func (c *Cluster) leaders(ctx context.Context, topic string) (map[int32]*Broker, error) {
	views, err := c.describe(ctx, topic)
	if err != nil {
		return nil, err
	}
	known := func(view *kmsg.DescribeTopicPartitionsResponse) bool {
		return view.Topics[0].ErrorCode != kerr.UnknownTopicOrPartition.Code
	}
	if !slices.ContainsFunc(views, known) {
		return nil, errUnknownEverywhere
	}
	leaders := map[int32]*Broker{}
	for _, view := range views {
		if err := responseError(view.Topics[0].ErrorCode, nil); err != nil {
			return nil, err
		}
		for _, p := range view.Topics[0].Partitions {
			if p.ErrorCode != 0 || c.Broker(p.LeaderID).running.Load() == nil {
				return nil, fmt.Errorf("partition %d has no running leader", p.Partition)
			}
			if other := leaders[p.Partition]; other != nil && other.id != p.LeaderID {
				return nil, fmt.Errorf("the brokers disagree on the leader of partition %d", p.Partition)
			}
			leaders[p.Partition] = c.Broker(p.LeaderID)
		}
	}
	return leaders, nil
}

// describe returns a topic as each running broker knows it. Metadata would name a leader that does
// not serve yet.
func (c *Cluster) describe(ctx context.Context, topic string) ([]*kmsg.DescribeTopicPartitionsResponse, error) {
	var pages []*kmsg.DescribeTopicPartitionsResponse
	for _, b := range c.brokers {
		request := kmsg.NewPtrDescribeTopicPartitionsRequest()
		request.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: topic}}
		for r := b.running.Load(); r != nil; {
			page := &kmsg.DescribeTopicPartitionsResponse{}
			if err := r.request(ctx, request, page); err != nil {
				return nil, err
			}
			if pages = append(pages, page); page.NextCursor == nil {
				break
			}
			request.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: topic, Partition: page.NextCursor.Partition}
		}
	}
	if len(pages) == 0 {
		return nil, errStopped
	}
	return pages, nil
}

// metadata returns the responses of all running brokers.
func (c *Cluster) metadata(ctx context.Context) ([]*kmsg.MetadataResponse, error) {
	var views []*kmsg.MetadataResponse
	for _, b := range c.brokers {
		if r := b.running.Load(); r != nil {
			view, err := r.metadata(ctx)
			if err != nil {
				return nil, fmt.Errorf("broker %d: %w", b.id, err)
			}
			views = append(views, view)
		}
	}
	if len(views) == 0 {
		return nil, errStopped
	}
	return views, nil
}

// awaitJoined waits until these brokers are ready, and every running broker lists them.
func (c *Cluster) awaitJoined(brokers ...*Broker) {
	c.t.Helper()
	for _, b := range brokers {
		await(c.t, fmt.Sprintf("start broker %d", b.id), func(ctx context.Context) error {
			started := b.running.Load().broker
			if err := started.Ready(); err != nil {
				return err
			}
			if opening := started.Report().PartitionsRecovering; opening > 0 {
				return fmt.Errorf("it still opens %d partitions", opening)
			}
			views, err := c.metadata(ctx)
			for _, view := range views {
				if !slices.ContainsFunc(view.Brokers, func(listed kmsg.MetadataResponseBroker) bool { return listed.NodeID == b.id }) {
					return errors.New("another broker does not list it")
				}
			}
			return err
		})
	}
}

// CreateTopic creates a topic and waits until every running broker knows its leaders. config holds
// settings such as "cleanup.policy" under Kafka's names and may be nil. It fails the test when the
// topic cannot be created, for example because it exists.
func (c *Cluster) CreateTopic(name string, partitions int32, config map[string]string) {
	c.t.Helper()
	sent := false
	await(c.t, "create topic "+name, func(ctx context.Context) error {
		_, r, err := c.controller()
		if err != nil {
			return err
		}
		retry := sent
		sent = true
		result, err := r.createTopic(ctx, name, partitions, config)
		if err != nil || retry && result.ErrorCode == kerr.TopicAlreadyExists.Code { // the earlier attempt made it
			return err
		}
		return responseError(result.ErrorCode, result.ErrorMessage)
	})
	await(c.t, "create topic "+name, func(ctx context.Context) error {
		_, err := c.leaders(ctx, name)
		return err
	})
}

// CreateUser is [Broker.CreateUser] for the whole cluster.
func (c *Cluster) CreateUser(name, password string) {
	c.t.Helper()
	c.brokers[0].CreateUser(name, password)
}

// Allow is [Broker.Allow] for the whole cluster.
func (c *Cluster) Allow(user string, resource Resource, operations ...Operation) {
	c.t.Helper()
	c.brokers[0].Allow(user, resource, operations...)
}

// Deny is [Broker.Deny] for the whole cluster.
func (c *Cluster) Deny(user string, resource Resource, operations ...Operation) {
	c.t.Helper()
	c.brokers[0].Deny(user, resource, operations...)
}
