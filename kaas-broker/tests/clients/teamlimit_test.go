package clients

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	protocol "github.com/kaas-rs/kaas/kaas-protocol"
)

// limitedBroker runs in the test's process, because kaas reads teams only in a pod. The topics that
// begin with "shop." have the limit.
type limitedBroker struct {
	*broker.Broker

	address string
	stop    func()
}

func startLimited(t *testing.T, dir, node string, limit *atomic.Int64, wrap func(protocol.API) protocol.API) *limitedBroker {
	t.Helper()
	address := harness.FreeAddress(t)
	loaded, err := config.Load(config.Input{Args: []string{
		"--listeners", "PLAINTEXT://" + address, "--health-addr", "off", "--data-dir", dir, "--node-id", node, "--peer-listener", "0",
	}})
	if err != nil {
		t.Fatal(err)
	}
	harness.Init(t, dir)
	b, err := broker.Open(t.Context(), broker.Options{Config: loaded, WrapAPI: wrap, TopicLimit: func(topic string) declare.TopicLimit {
		if !strings.HasPrefix(topic, "shop.") {
			return declare.TopicLimit{}
		}
		return declare.TopicLimit{Prefix: "shop.", MaxPartitions: 100, MaxBytes: limit.Load()}
	}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- b.Run(ctx) }()
	stop := sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return &limitedBroker{b, address, stop}
}

func (b *limitedBroker) awaitFull(t *testing.T) {
	t.Helper()
	harness.Eventually(t, 2*time.Minute, func() error {
		if problems, _ := b.ClusterProblems(t.Context()); !slices.ContainsFunc(problems, func(p declare.Problem) bool { return p.Kind == declare.TeamFull }) {
			return fmt.Errorf("the problems are %+v", problems)
		}
		return nil
	})
}

// Each producer is refused twice: while the log does not know it, and when it does.
func TestProducersResumeInOrderWhenALimitIsRaised(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	for _, p := range pairs(t) {
		if !slices.Contains([]string{"java-" + java37, "java-" + java43, "librdkafka", "franz-go"}, p.name) {
			continue
		}
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			const topic = "shop.orders"
			var limit, refusals atomic.Int64
			b := startLimited(t, t.TempDir(), "1", &limit, countRefusals(&refusals))
			createTopic(t, b.address, topic, 1)
			want := numbered("first", 1)
			franzProduce(t, b.address, topic, want)
			producer := p.write(t, b.address, topic)
			for round := range 2 {
				limit.Store(1)
				b.awaitFull(t)
				if err := tryProduce(t, b.address, topic, want[0]); !errors.Is(err, kerr.KafkaStorageError) {
					t.Fatalf("a full team gets %v", err)
				}
				enough, sent := refusals.Load()+4, 0
				send := func() {
					r := record{Key: "key", Value: fmt.Sprint(round, "-", sent, strings.Repeat("x", 4000))}
					if err := producer.send(r); err != nil {
						t.Fatal(err)
					}
					want, sent = append(want, r), sent+1
				}
				harness.Eventually(t, 2*time.Minute, func() error {
					if send(); refusals.Load() < enough {
						return errors.New("the producer has not been refused often enough")
					}
					return nil
				})
				limit.Store(1 << 30)
				for range 200 {
					send()
				}
				compare(t, franzConsume(t, b.address, topic, len(want)), want)
			}
			if err := producer.finish(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

func countRefusals(count *atomic.Int64) func(protocol.API) protocol.API {
	return func(api protocol.API) protocol.API {
		start := api.Start
		api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			finish := start(ctx, r)
			return func(ctx context.Context) (protocol.Reply, error) {
				reply, err := finish(ctx)
				if response, is := reply.Message.(*kmsg.ProduceResponse); is && response.Topics[0].Partitions[0].ErrorCode == kerr.KafkaStorageError.Code {
					count.Add(1)
				}
				return reply, err
			}
		}
		return api
	}
}
