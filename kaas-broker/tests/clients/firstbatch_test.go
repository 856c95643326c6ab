package clients

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// idempotentWriters are the clients that can number their batches.
func idempotentWriters(t *testing.T) []pair {
	t.Helper()
	kafkaPython := pair{name: "kafka-python", write: func(t *testing.T, address, topic string) sender {
		command := harness.Command{
			Program:   harness.Suite(t, "python-admin/bin/python"),
			Arguments: []string{"python/kafkapython_idempotent.py", "produce", "bootstrap=" + address, "topic=" + topic},
		}
		return newProgramSender(t, command, func(r record) string {
			line, err := json.Marshal(r)
			must.Succeed(t, err)
			return string(line)
		})
	}}
	return append(slices.DeleteFunc(pairs(t), func(p pair) bool { return p.repeats }), kafkaPython)
}

// The first request is refused before it reaches the partition, as by the leader before a move. Java
// and librdkafka send their second batch without waiting for that answer.
func TestFirstBatchIsNotOvertaken(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	for _, p := range idempotentWriters(t) {
		t.Run(p.name, func(t *testing.T) {
			const topic = "orders"
			pipelines := strings.HasPrefix(p.name, "java") || p.name == "librdkafka"
			var requests atomic.Int64
			b := startLimited(t, t.TempDir(), "1", new(atomic.Int64), refuseFirstProduce(&requests, pipelines))
			createTopic(t, b.address, topic, 1)
			producer := p.write(t, b.address, topic)
			var want []record
			harness.Eventually(t, 2*time.Minute, func() error {
				want = append(want, record{Key: "key", Value: fmt.Sprint(len(want))})
				must.Succeed(t, producer.send(want[len(want)-1]))
				if requests.Load() < 2 {
					return errors.New("the producer has not sent its second request")
				}
				return nil
			})
			must.Succeed(t, producer.finish())
			compare(t, franzConsume(t, b.address, topic, len(want)), want)
		})
	}
}

// refuseFirstProduce answers the first Produce with a retriable error. With awaitSecond, it does so
// only once the broker has handled the second.
func refuseFirstProduce(requests *atomic.Int64, awaitSecond bool) func(protocol.API) protocol.API {
	second := make(chan struct{})
	return func(api protocol.API) protocol.API {
		start := api.Start
		api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			request, is := r.Message.(*kmsg.ProduceRequest)
			if !is {
				return start(ctx, r)
			}
			number := requests.Add(1)
			if number == 2 {
				defer close(second)
			}
			if number > 1 {
				return start(ctx, r)
			}
			row := kmsg.NewProduceResponseTopicPartition()
			row.ErrorCode = kerr.NotLeaderForPartition.Code
			response := request.ResponseKind().(*kmsg.ProduceResponse)
			response.Topics = []kmsg.ProduceResponseTopic{
				{Topic: request.Topics[0].Topic, TopicID: request.Topics[0].TopicID, Partitions: []kmsg.ProduceResponseTopicPartition{row}},
			}
			return func(ctx context.Context) (protocol.Reply, error) {
				if awaitSecond {
					select {
					case <-second:
					case <-ctx.Done():
					}
				}
				return protocol.Reply{Message: response}, nil
			}
		}
		return api
	}
}

// A live producer goes on without an error wherever its partition has lost track of it.
func TestProducersContinueWhereTheyAreUnknown(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	for _, p := range idempotentWriters(t) {
		t.Run(p.name, func(t *testing.T) {
			s := &forgettingScene{t: t, topic: "orders"}
			s.broker = harness.Start(t, harness.Options{Overrides: map[string]string{"log.retention.check.interval.ms": "200"}})
			s.admin = kadm.NewClient(newFranz(t, s.broker.Bootstrap()))
			createTopic(t, s.broker.Bootstrap(), s.topic, 1)
			s.producer = p.write(t, s.broker.Bootstrap(), s.topic)
			s.write("at first")
			s.deleteRecords()
			s.write("after DeleteRecords")
			s.expireProducers()
			s.write("after the expiry")
			s.recreate()
			s.write("in a topic that was created again")
			s.replaceByClone()
			s.write("in a clone")
			s.repairManifest()
			s.write("after a repair")
			must.Succeed(t, s.producer.finish())
		})
	}
}

type forgettingScene struct {
	t        *testing.T
	broker   *harness.Broker
	admin    *kadm.Client
	topic    string
	producer sender
	want     []record // what the log has
}

func (s *forgettingScene) write(when string) {
	s.t.Helper()
	s.t.Log("write", when)
	for _, r := range numbered(when+strings.Repeat(".", 4000), 20) { // several batches of Java's 16 KiB
		must.Succeed(s.t, s.producer.send(r))
		s.want = append(s.want, r)
	}
	compare(s.t, franzConsume(s.t, s.broker.Bootstrap(), s.topic, len(s.want)), s.want)
}

func (s *forgettingScene) deleteRecords() {
	var all kadm.Offsets
	all.Add(kadm.Offset{Topic: s.topic, At: -1})
	deleted, err := s.admin.DeleteRecords(s.t.Context(), all)
	must.Succeed(s.t, errors.Join(err, deleted.Error()))
	s.want = nil
}

func (s *forgettingScene) expireProducers() {
	alter := func(op kadm.IncrementalOp, value *string) {
		_, err := s.admin.AlterBrokerConfigs(s.t.Context(), []kadm.AlterConfig{{Op: op, Name: "producer.id.expiration.ms", Value: value}})
		must.Succeed(s.t, err)
	}
	alter(kadm.SetConfig, new("500"))
	harness.Eventually(s.t, time.Minute, func() error {
		for line := range strings.Lines(s.broker.Metrics(s.t)) {
			if strings.HasPrefix(line, "kaas_storage_producer_states") && strings.HasSuffix(line, " 0\n") {
				return nil
			}
		}
		return errors.New("the producer has not expired")
	})
	alter(kadm.DeleteConfig, nil)
}

func (s *forgettingScene) recreate() {
	deleteTopic(s.t, s.broker.Bootstrap(), s.topic)
	createTopic(s.t, s.broker.Bootstrap(), s.topic, 1)
	s.want = nil
	s.purge()
}

// purge is what franz-go asks of an application whose topic has a new id.
func (s *forgettingScene) purge() {
	if franz, is := s.producer.(*franzSender); is {
		must.Succeed(s.t, franz.finish())
		franz.client.PurgeTopicsFromClient(s.topic)
	}
}

func (s *forgettingScene) replaceByClone() {
	s.kaas("topics", "clone", s.topic, "copy")
	deleteTopic(s.t, s.broker.Bootstrap(), s.topic)
	s.kaas("topics", "clone", "copy", s.topic)
	s.purge()
}

func (s *forgettingScene) repairManifest() {
	s.broker.Stop(s.t)
	manifests, err := filepath.Glob(filepath.Join(s.broker.Dir(), s.topic, "*", "*", "manifest.*"))
	if len(manifests) == 0 {
		s.t.Fatalf("no manifest: %v", err)
	}
	for _, name := range manifests {
		must.Succeed(s.t, os.Remove(name))
	}
	s.broker.Resume(s.t)
	s.kaas("repair-partition", s.topic, "0")
}

func (s *forgettingScene) kaas(arguments ...string) {
	s.t.Helper()
	harness.Command{Program: harness.Binary(s.t), Arguments: append(arguments, "--bootstrap-server", s.broker.Bootstrap())}.Run(s.t)
}
