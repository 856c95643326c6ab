package clients

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const outOfOrder = "OUT_OF_ORDER_SEQUENCE_NUMBER"

// After a failed request KafkaJS uses its sequence numbers again, also in the partitions that have
// stored their part of it.
func TestKafkaJSSendAfterAnOversizedMessage(t *testing.T) {
	testtier.Nightly(t)
	for _, failover := range []bool{false, true} {
		t.Run(fmt.Sprint("failover=", failover), func(t *testing.T) {
			s := newKafkaJSScene(t, false)
			s.expect("MESSAGE_TOO_LARGE", "send", s.message("beside"), s.oversized())
			if failover {
				s.killLeader()
			}
			s.expect(outOfOrder, "send", s.message("next"))
			s.expect("ok", "renew")
			s.expect("ok", "send", s.message("next"))
			s.expectLog("beside", "next")
		})
	}
}

func TestKafkaJSRepeatsAnAbortedTransaction(t *testing.T) {
	testtier.Nightly(t)
	s := newKafkaJSScene(t, true)
	s.expect("ok", "begin")
	s.expect("MESSAGE_TOO_LARGE", "send", s.message("debit"), s.oversized())
	s.expect("ok", "abort")
	s.expect("ok", "begin")
	s.expect(outOfOrder, "send", s.message("debit"))
	s.expect("ok", "abort")
	s.commitWithNewProducer("debit")
	s.expectLog("debit")
}

func TestKafkaJSLateProduceOfAnAbortedTransaction(t *testing.T) {
	testtier.Nightly(t)
	s := newKafkaJSScene(t, true)
	s.expect("ok", "begin")
	// The first attempt is delayed, and the retry fails because the topic has become stricter.
	held := make(chan relayed, 1)
	s.relay.hook(kmsg.Produce, func(request relayed) bool {
		s.limitMessages("1")
		held <- request
		return false
	})
	s.expect("MESSAGE_TOO_LARGE", "send", s.message("aborted"))
	s.expect("ok", "abort")
	s.limitMessages("1000")
	s.expect("ok", "begin")
	s.relay.before(kmsg.Produce, func() { s.deliver(<-held) })
	s.expect(outOfOrder, "send", s.message("replaced"))
	s.expect("ok", "abort")
	s.commitWithNewProducer("replaced")
	s.expectLog("replaced")
}

// KafkaJS gives the records of a retry new timestamps.
func TestKafkaJSRetryIsStoredOnce(t *testing.T) {
	testtier.Nightly(t)
	s := newKafkaJSScene(t, false)
	loseResponse := func(meanwhile func()) {
		s.relay.hook(kmsg.Produce, func(request relayed) bool {
			s.deliver(request)
			meanwhile()
			return false
		})
	}
	loseResponse(func() {})
	s.expect("ok", "send", s.message("a"), s.message("b"))
	// One timestamp stays and the other moves, so only the original's records can prove this retry.
	dated := s.message("c")
	dated.Timestamp = time.Now().Add(-time.Minute).UnixMilli()
	loseResponse(s.killLeader)
	s.expect("ok", "send", dated, s.message("d"))
	s.expect("ok", "send", s.message("e"))
	s.expectLog("a", "b", "c", "d", "e")
}

// kafkaJSScene is one producer and two brokers, with a relay between them. It writes to two
// partitions that have the same leader, so that one request has both.
type kafkaJSScene struct {
	t        *testing.T
	cluster  *harness.Cluster
	relay    *relay
	topic    string
	producer *harness.Process
	outcomes chan string

	partition, neighbor int32
	leader, other       *harness.Broker
	toLeader            net.Listener
}

type kafkaJSMessage struct {
	Partition int32  `json:"partition"`
	Value     string `json:"value"`
	Timestamp int64  `json:"timestamp,omitzero"`
}

func newKafkaJSScene(t *testing.T, transactional bool) *kafkaJSScene {
	s := &kafkaJSScene{t: t, cluster: &harness.Cluster{}, relay: newRelay(t), topic: uniqueName(t), outcomes: make(chan string, 1)}
	dir := t.TempDir()
	var listeners []net.Listener
	for range 2 {
		address := harness.FreeAddress(t)
		listener := s.relay.listen(address)
		listeners = append(listeners, listener)
		s.cluster.Add(t, harness.Options{
			Dir: dir, Address: address, Decodes: []string{"validation"},
			Flags: []string{"--advertised-listeners", "PLAINTEXT://" + listener.Addr().String()},
		})
	}
	s.cluster.AwaitBalance(t)
	createTopic(t, s.cluster.Bootstrap(), s.topic, 4, "max.message.bytes", "1000")
	s.cluster.AwaitBalance(t)
	topics, err := kadm.NewClient(newFranz(t, s.cluster.Bootstrap())).ListTopics(t.Context(), s.topic)
	must.Succeed(t, err)
	partitions := topics[s.topic].Partitions
	node := partitions[s.partition].Leader
	for index, p := range partitions {
		if index != s.partition && p.Leader == node {
			s.neighbor = index
		}
	}
	s.leader = s.cluster.Brokers[node-1]
	s.other = s.cluster.Brokers[2-node]
	s.toLeader = listeners[node-1]

	command := kafkaJSScript().command(t)
	command.Arguments = append(command.Arguments, "commands", "topic="+s.topic, fmt.Sprint("transactional=", transactional),
		fmt.Sprintf("bootstrap=%s,%s", listeners[0].Addr(), listeners[1].Addr()))
	s.producer = harness.Launch(t, command, func(line string) {
		if outcome, is := strings.CutPrefix(line, "outcome "); is {
			s.outcomes <- outcome
		}
	})
	return s
}

func (s *kafkaJSScene) message(value string) kafkaJSMessage {
	return kafkaJSMessage{Partition: s.partition, Value: value}
}

func (s *kafkaJSScene) oversized() kafkaJSMessage {
	return kafkaJSMessage{Partition: s.neighbor, Value: strings.Repeat("x", 2000)}
}

// expect runs a command of client.js, and compares its outcome.
func (s *kafkaJSScene) expect(want, verb string, messages ...kafkaJSMessage) {
	s.t.Helper()
	line, err := json.Marshal([]any{verb, messages})
	must.Succeed(s.t, err)
	s.producer.Say(s.t, string(line))
	select {
	case got := <-s.outcomes:
		if got != want {
			s.t.Fatalf("%.100s: %s, want %s", line, got, want)
		}
	case <-time.After(2 * time.Minute):
		s.t.Fatalf("%.100s has not returned: %s", line, s.producer.Errors())
	}
}

func (s *kafkaJSScene) commitWithNewProducer(value string) {
	s.t.Helper()
	s.expect("ok", "renew")
	s.expect("ok", "begin")
	s.expect("ok", "send", s.message(value))
	s.expect("ok", "commit")
}

// deliver sends a request that the relay has held back, and drops its response.
func (s *kafkaJSScene) deliver(request relayed) {
	if _, err := request.broker.Write(request.frame); err != nil {
		s.t.Error(err)
		return
	}
	select {
	case <-request.responses:
	case <-s.t.Context().Done():
	}
}

func (s *kafkaJSScene) killLeader() {
	_ = s.toLeader.Close() // Clients expect a dead broker to refuse connections.
	s.leader.Kill(s.t)
	s.cluster.Settle(s.t)
}

// limitMessages sets max.message.bytes, and waits until the leader knows it.
func (s *kafkaJSScene) limitMessages(size string) {
	client := newFranz(s.t, s.leader.Bootstrap())
	_, err := kadm.NewClient(client).AlterTopicConfigs(s.t.Context(), []kadm.AlterConfig{{Name: "max.message.bytes", Value: &size}}, s.topic)
	must.Succeed(s.t, err)
	request := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: s.topic, ConfigNames: []string{"max.message.bytes"}},
	}}
	harness.Eventually(s.t, time.Minute, func() error {
		response, err := request.RequestWith(s.t.Context(), client.SeedBrokers()[0])
		if err == nil && *response.Resources[0].Configs[0].Value != size {
			return errors.New("the leader has the old limit")
		}
		return err
	})
}

// expectLog compares the committed records. The last one must be the last that was sent.
func (s *kafkaJSScene) expectLog(want ...string) {
	s.t.Helper()
	var got []string
	for _, r := range franzCommitted(s.t, s.other.Bootstrap(), s.topic, len(want)) {
		got = append(got, r.Value)
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("the log has %q, want %q", got, want)
	}
}
