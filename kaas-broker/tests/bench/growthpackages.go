package main

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	clientscram "github.com/twmb/franz-go/pkg/sasl/scram"
	"sigs.k8s.io/yaml"

	auth "github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-auth/scram"
	codec "github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/balancer"
	coordinator "github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	protocol "github.com/kaas-rs/kaas/kaas-protocol"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func codecCalls() []libraryRow {
	onBatch := func(name string, call func(b batch.Batch) error) libraryRow {
		return libraryRow{"batch." + name, allItems, func(_ context.Context, in *libraryInput) (func() error, error) {
			builder := batch.NewBuilder()
			for _, name := range in.names {
				builder.Add(time.Now().UnixMilli(), []byte(name), make([]byte, 100))
			}
			b, err := builder.Build()
			return func() error { return call(b) }, err
		}}
	}
	return []libraryRow{
		{"codec.ReadFrameSize to AppendResponse", allItems, func(_ context.Context, in *libraryInput) (func() error, error) {
			frame := kmsg.NewRequestFormatter().AppendRequest(nil, metadataRequestFor(in.names), 1)
			return func() error { return answerFrame(frame) }, nil
		}},
		onBatch("Next, Validate, SetBaseOffset", func(b batch.Batch) error {
			next, _, err := batch.Next(b)
			if err == nil {
				next, err = batch.Validate(next, batch.DefaultRules(), nil)
			}
			if err == nil {
				next.SetBaseOffset(0)
			}
			return err
		}),
		onBatch("Records", func(b batch.Batch) error {
			for _, err := range b.Records(nil, batch.SiteTool, 0) {
				if err != nil {
					return err
				}
			}
			return nil
		}),
		onBatch("DownConvert", func(b batch.Batch) error {
			_, err := batch.DownConvert(b, 1, nil)
			return err
		}),
	}
}

func metadataRequestFor(names []string) *kmsg.MetadataRequest {
	topics := forEach(names, func(name string) kmsg.MetadataRequestTopic { return kmsg.MetadataRequestTopic{Topic: &name} })
	return &kmsg.MetadataRequest{Version: 12, Topics: topics}
}

func echoMetadata(request kmsg.Request) kmsg.Response {
	topics := forEach(request.(*kmsg.MetadataRequest).Topics, func(topic kmsg.MetadataRequestTopic) kmsg.MetadataResponseTopic {
		return kmsg.MetadataResponseTopic{Topic: topic.Topic}
	})
	return &kmsg.MetadataResponse{Version: request.GetVersion(), Topics: topics}
}

func answerFrame(frame []byte) error {
	conn := bytes.NewReader(frame)
	size, err := codec.ReadFrameSize(conn, 100<<20)
	if err != nil {
		return err
	}
	if frame, err = codec.ReadFrameBody(conn, nil, size); err != nil {
		return err
	}
	header, body, err := codec.ParseRequestHeader(frame)
	if err != nil {
		return err
	}
	request, err := codec.DecodeRequest(header, body)
	if err == nil {
		codec.AppendResponse(nil, header, echoMetadata(request))
	}
	return err
}

// authCalls are the rows of kaas-auth and kaas-protocol.
func authCalls() []libraryRow {
	rulesFor := func(names []string) []auth.Rule {
		return forEach(names, func(name string) auth.Rule {
			return auth.Rule{
				Resource: auth.Topic, Name: name, Pattern: auth.Prefixed,
				Principal: "User:ada", Host: auth.Wildcard, Operation: auth.Read, Permission: auth.Allow,
			}
		})
	}
	return []libraryRow{
		{"auth.NewRules", allItems, func(_ context.Context, in *libraryInput) (func() error, error) {
			rules := rulesFor(in.names)
			return func() error {
				auth.NewRules(rules, auth.RulesOptions{})
				return nil
			}, nil
		}},
		{"auth.Rules.Authorize, 1,000 times", oneItem, func(_ context.Context, in *libraryInput) (func() error, error) {
			rules := auth.NewRules(rulesFor(in.names), auth.RulesOptions{})
			ada := &auth.Subject{Principal: "User:ada"}
			topic := auth.Resource{Type: auth.Topic, Name: in.names[len(in.names)-1] + ".eu"}
			return thousandTimes(func() error {
				if !rules.Authorize(ada, auth.Read, topic) {
					return errors.New("the ACL does not allow the read")
				}
				return nil
			}), nil
		}},
		{"protocol.Server, a connection with SCRAM", oneItem, func(ctx context.Context, in *libraryInput) (func() error, error) {
			connect, err := startProtocolServer(ctx, in)
			return func() error {
				client, err := connect()
				if err != nil {
					return err
				}
				defer client.Close()
				_, err = client.SeedBrokers()[0].Request(ctx, metadataRequestFor(in.names[:1]))
				return err
			}, err
		}},
		{"protocol.Server, a request", allItems, func(ctx context.Context, in *libraryInput) (func() error, error) {
			connect, err := startProtocolServer(ctx, in)
			if err != nil {
				return nil, err
			}
			client, err := connect()
			if err != nil {
				return nil, err
			}
			in.later(func() error {
				client.Close()
				return nil
			})
			request := metadataRequestFor(in.names)
			return func() error {
				_, err := client.SeedBrokers()[0].Request(ctx, request)
				return err
			}, nil
		}},
	}
}

// anyUser gives all users the same password.
type anyUser auth.Verifier

func (u anyUser) Verifier(string, string) (auth.Verifier, bool) { return auth.Verifier(u), true }

// startProtocolServer returns a function that makes a client of the server. The client's time counts too.
func startProtocolServer(ctx context.Context, in *libraryInput) (connect func() (*kgo.Client, error), _ error) {
	credentials := clientscram.Auth{User: "ada", Pass: "a long password"}
	verifier, err := scram.NewVerifier(auth.ScramSHA512, auth.Secret(credentials.Pass), scram.DefaultIterations)
	if err != nil {
		return nil, err
	}
	mechanism, err := scram.New(auth.ScramSHA512, anyUser(verifier), nil)
	if err != nil {
		return nil, err
	}
	metadata := func(_ context.Context, r *protocol.Request) protocol.FinishFunc {
		return func(context.Context) (protocol.Reply, error) {
			return protocol.Reply{Message: echoMetadata(r.Message)}, nil
		}
	}
	server, err := protocol.New(protocol.Config{
		Listeners: []protocol.Listener{{Name: "SASL", Address: "127.0.0.1:0", Mechanisms: []auth.Mechanism{mechanism}}},
		APIs:      []protocol.API{{Key: kmsg.Metadata.Int16(), Start: metadata}},
	})
	if err != nil {
		return nil, err
	}
	if err := server.Listen(); err != nil {
		return nil, err
	}
	in.runInBackground(ctx, server.Serve)
	in.later(func() error { return server.Shutdown(ctx) })
	return func() (*kgo.Client, error) {
		return kgo.NewClient(kgo.SeedBrokers(server.Addr("SASL").String()), kgo.SASL(credentials.AsSha512Mechanism()))
	}, nil
}

// coordinatorCalls each work on one id, after the same calls for all names.
func coordinatorCalls() []libraryRow {
	row := func(name string, call func(ctx context.Context, c *coordinator.Coordinator, id string) error) libraryRow {
		return libraryRow{"coordinator." + name, oneItem, func(ctx context.Context, in *libraryInput) (func() error, error) {
			host := new(coordinatorHost)
			c := coordinator.New(coordinator.Options{
				Source: host, Slots: 1, ProducerIDs: host, Delivery: host,
				Consumers: consumer.Config{Topics: func() consumer.Topics { return host }},
				Features:  func() coordinator.Features { return coordinator.Features{ConsumerGroups: true} },
			})
			var err error
			host.log, err = storage.OpenLog(ctx, vfs.NewMem(0), "slot", storage.WithConfig(slot.Config()))
			if err != nil {
				return nil, err
			}
			in.later(func() error { return host.log.Close(ctx) })
			in.runInBackground(ctx, c.Run)
			for deadline := time.Now().Add(wireTimeout); c.Status("any") != nil && time.Now().Before(deadline); {
				time.Sleep(time.Millisecond)
			}
			for i := 0; i < len(in.names) && err == nil; i++ {
				err = call(ctx, c, in.names[i])
			}
			return func() error { return call(ctx, c, in.names[0]) }, err
		}}
	}
	return []libraryRow{
		row("Commit, Fetch", func(ctx context.Context, c *coordinator.Coordinator, id string) error {
			offsets := map[offset.Partition]int64{{Topic: "orders"}: time.Now().UnixNano()}
			_, commitErr := c.Commit(ctx, id, coordinator.StandaloneCommit(offsets))
			fetched, err := c.Fetch(ctx, id, coordinator.FetchRequest{})
			return expectCount(len(fetched), 1, errors.Join(commitErr, err))
		}),
		row("InitProducerID, AddPartitions, EndTransaction", func(ctx context.Context, c *coordinator.Coordinator, id string) error {
			producer, err := c.InitProducerID(ctx, id, coordinator.InitProducer{Timeout: time.Minute, Producer: coordinator.Producer{ID: -1, Epoch: -1}})
			if err != nil {
				return err
			}
			err = c.AddPartitions(ctx, id, producer, []coordinator.TransactionPartition{{Topic: "orders", TopicID: uuid.Max}})
			return errors.Join(err, c.EndTransaction(ctx, id, producer, true))
		}),
		row("ConsumerHeartbeat", func(ctx context.Context, c *coordinator.Coordinator, id string) error {
			_, err := c.ConsumerHeartbeat(ctx, id, consumer.Heartbeat{
				MemberID: "a", RebalanceTimeout: time.Minute, Topics: []string{"orders"}, Owned: []consumer.TopicPartitions{},
			})
			return err
		}),
	}
}

// coordinatorHost is what a coordinator needs around it: one slot, and one topic that takes any marker.
type coordinatorHost struct {
	log       *storage.Log
	producers atomic.Int64
}

func (h *coordinatorHost) Acquire(context.Context, int) (*storage.Partition, error) {
	return h.log.Partition(), nil
}

func (h *coordinatorHost) Next(context.Context) (int64, error) { return h.producers.Add(1), nil }

func (*coordinatorHost) Deliver(_ context.Context, _ coordinator.Marker, to []coordinator.TransactionPartition) []error {
	return make([]error, len(to))
}

func (*coordinatorHost) Lookup(string) (uuid.UUID, int32, bool) { return uuid.Max, 1, true }
func (*coordinatorHost) Name(uuid.UUID) (string, bool)          { return "orders", true }
func (*coordinatorHost) Names() iter.Seq[string]                { return slices.Values([]string{"orders"}) }

// otherCalls are the rows of kaas-controller and kaas-k8s/api.
func otherCalls() []libraryRow {
	return []libraryRow{
		{"balancer.Plan", allItems, func(_ context.Context, in *libraryInput) (func() error, error) {
			topics := forEach(in.names, func(string) []int32 { return []int32{1, 2, 3} }) // broker 3 is gone
			return func() error {
				moves := balancer.Plan(balancer.Cluster{Brokers: []int32{1, 2}, Topics: topics})
				return expectCount(len(moves), len(topics), nil)
			}, nil
		}},
		{"v1alpha1.KafkaTopic.Validate, Overrides", oneItem, func(context.Context, *libraryInput) (func() error, error) {
			var topic v1alpha1.KafkaTopic
			err := yaml.Unmarshal([]byte("{metadata: {name: orders}, spec: {partitions: 3, config: {retentionMs: 3600000}}}"), &topic)
			return func() error {
				overrides, err := topic.Spec.Config.Overrides()
				return expectCount(len(overrides), 1, errors.Join(err, topic.Validate()))
			}, err
		}},
	}
}
