package cluster

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/bothacks"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// A leader is paused with requests in its sockets, and resumes after its successor has acknowledged
// records. Only the claim check can stop it then.
func TestPausedLeaderOnNFS(t *testing.T) {
	c := harness.FindRig(t).StartCluster(t, 2, harness.Options{})
	newPausedLeader(t, c).play()
}

// Soft deletion keeps the topic's files, and nobody takes a deleted topic over. So only the fence
// before the name is used again can stop the paused leader.
func TestLeaderOfADeletedTopicOnNFS(t *testing.T) {
	options := harness.Options{Overrides: map[string]string{"kaas.topic.soft.delete.ms": "3600000"}}
	c := harness.FindRig(t).StartCluster(t, 2, options)
	newPausedLeader(t, c).playWithNewTopic()
}

// pausedLeader has a topic whose partitions two brokers share.
type pausedLeader struct {
	t              *testing.T
	cluster        *harness.Cluster
	old, successor *harness.Broker
	ledger         *ledger.Ledger
	sent           int
	// connections has one connection to the old leader for each of its partitions.
	connections map[int32]*rawconn.Conn
}

const pausedTopic = "paused"

// newPausedLeader returns when the old leader has acknowledged records in each of its partitions.
func newPausedLeader(t *testing.T, c *harness.Cluster) *pausedLeader {
	t.Helper()
	p := &pausedLeader{t: t, cluster: c, ledger: ledger.New(pausedTopic, t.Errorf), connections: map[int32]*rawconn.Conn{}}
	newAdministrator(&faultRun{t: t, cluster: c}).create(pausedTopic, partitions)
	harness.Eventually(t, waitTimeout, p.connect)
	p.warmUp()
	return p
}

// connect chooses the old leader. That is the follower, unless its machine was too slow to keep a
// partition.
func (p *pausedLeader) connect() error {
	p.cluster.Settle(p.t)
	p.old, p.successor = p.cluster.Follower(p.t), p.cluster.Controller(p.t)
	p.findPartitions()
	if len(p.connections) == 0 {
		p.old, p.successor = p.successor, p.old
		p.findPartitions()
	}
	if len(p.connections) == 0 {
		return errors.New("no broker has acknowledged a record")
	}
	return nil
}

// findPartitions writes to all partitions, to see which ones the old leader has.
func (p *pausedLeader) findPartitions() {
	for partition := range int32(partitions) {
		conn := p.dial(p.old)
		if p.produce(conn, partition) == nil {
			p.connections[partition] = conn
		}
	}
}

// warmUp fills the caches of the old leader's machine. An NFS client asks for the delegation of a
// claim with the first checks.
func (p *pausedLeader) warmUp() {
	p.t.Helper()
	for range 2 {
		for partition, conn := range p.connections {
			if err := p.produce(conn, partition); err != nil {
				p.t.Logf("partition %d has moved before the pause: %v", partition, err)
			}
		}
	}
}

func (p *pausedLeader) play() {
	p.t.Helper()
	p.old.Pause(p.t)
	pending := map[int32]func() error{}
	for partition, conn := range p.connections {
		pending[partition] = p.send(conn, partition)
	}
	p.cluster.Settle(p.t)
	conn := p.dial(p.successor)
	for partition := range pending {
		harness.Eventually(p.t, waitTimeout, func() error { return p.produce(conn, partition) })
	}
	p.old.Unpause(p.t)
	for partition, receive := range pending {
		// A slow machine may have returned the partition already. The ledger judges that record.
		switch err := receive(); {
		case err == nil:
			p.t.Logf("the resumed broker has acknowledged a record in partition %d", partition)
		case !errors.Is(err, kerr.NotLeaderForPartition):
			p.t.Errorf("partition %d: %v, want NOT_LEADER_OR_FOLLOWER", partition, err)
		}
	}
	p.cluster.Settle(p.t)
	p.check()
}

// playWithNewTopic deletes the topic and creates it again during the pause.
func (p *pausedLeader) playWithNewTopic() {
	p.t.Helper()
	admin := &administrator{
		faultRun: &faultRun{t: p.t, cluster: p.cluster},
		client:   connect(p.t, p.successor.Bootstrap(), kgo.RequestRetries(0)),
	}
	p.old.Pause(p.t)
	admin.delete(pausedTopic)
	admin.create(pausedTopic, partitions)
	p.ledger = ledger.New(pausedTopic, p.t.Errorf)
	pending := map[int32]func() error{}
	for partition, conn := range p.connections {
		pending[partition] = p.send(conn, partition)
	}
	p.old.Unpause(p.t)
	for partition, receive := range pending {
		p.t.Logf("the resumed broker answers for partition %d: %v", partition, receive())
	}
	p.cluster.Settle(p.t)
	p.check()
}

// check requires that the topic has all acknowledged records.
func (p *pausedLeader) check() {
	p.t.Helper()
	p.ledger.Check(readAll(p.t, p.cluster.Bootstrap(), pausedTopic), ledger.Rules{
		Order: func(int) ledger.Order { return ledger.Retries },
	})
}

func (p *pausedLeader) dial(b *harness.Broker) *rawconn.Conn {
	p.t.Helper()
	conn, err := rawconn.Dial(b.Bootstrap(), "producer", waitTimeout)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { conn.Close() })
	return conn
}

func (p *pausedLeader) produce(conn *rawconn.Conn, partition int32) error {
	return p.send(conn, partition)()
}

// send sends one record. The result waits for the response, and notes an acknowledgement.
func (p *pausedLeader) send(conn *rawconn.Conn, partition int32) (receive func() error) {
	p.t.Helper()
	stamp := ledger.Stamp{Number: p.sent}
	p.sent++
	builder := batch.NewBuilder()
	builder.Add(time.Now().UnixMilli(), nil, []byte(stamp.String()))
	records, err := builder.Build()
	if err != nil {
		p.t.Fatal(err)
	}
	request := &kmsg.ProduceRequest{
		Version: 8, Acks: bothacks.Of(int(partition)), TimeoutMillis: int32(waitTimeout.Milliseconds()),
		Topics: []kmsg.ProduceRequestTopic{{
			Topic: pausedTopic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: records}},
		}},
	}
	if err := conn.Send(request); err != nil {
		p.t.Fatal(err)
	}
	return func() error {
		response, _, err := conn.Response(request, waitTimeout)
		if err != nil {
			return fmt.Errorf("no response: %w", err)
		}
		result := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		if result.ErrorCode == 0 {
			p.ledger.Acknowledge(partition, result.BaseOffset, stamp)
		}
		return kerr.ErrorForCode(result.ErrorCode)
	}
}
