package broker_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

const frequentRetention = "log.retention.check.interval.ms=1000"

// withAdmin calls use with a client that begins at one broker.
func (f *fixture) withAdmin(at *node, use func(*kadm.Client)) {
	client := f.client(at)
	defer client.Close()
	use(kadm.NewClient(client))
}

func (f *fixture) alterTopic(at *node, topic string, change kadm.AlterConfig) {
	f.t.Helper()
	f.withAdmin(at, func(admin *kadm.Client) {
		responses, err := admin.AlterTopicConfigs(f.t.Context(), []kadm.AlterConfig{change}, topic)
		must.Succeed(f.t, err)
		must.Succeed(f.t, responses[0].Err)
	})
}

// produceAt writes one record with a timestamp to each partition of a topic.
func (f *fixture) produceAt(at *node, topic string, timestamp time.Time) error {
	client := f.client(at, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite())
	defer client.Close()
	var records []*kgo.Record
	for partition := range int32(testPartitions) {
		records = append(records, &kgo.Record{Topic: topic, Partition: partition, Timestamp: timestamp})
	}
	return client.ProduceSync(f.t.Context(), records...).FirstErr()
}

// expectExpired checks how many partitions of a topic have lost their first record.
func (f *fixture) expectExpired(at *node, topic string, want int) {
	f.t.Helper()
	f.withAdmin(at, func(admin *kadm.Client) {
		starts, err := admin.ListStartOffsets(f.t.Context(), topic)
		must.Succeed(f.t, errors.Join(err, starts.Error()))
		expired := 0
		starts.Each(func(start kadm.ListedOffset) { expired += int(start.Offset) })
		if expired != want {
			f.t.Errorf("retention has deleted %d records of %s, want %d", expired, topic, want)
		}
	})
}

func (f *fixture) problemsOf(kind declare.ProblemKind) string {
	all, _ := f.nodes[0].ClusterProblems(f.t.Context())
	var messages []string
	for _, p := range all {
		if p.Kind == kind {
			messages = append(messages, p.Message)
		}
	}
	return strings.Join(messages, "\n")
}

func TestBrokerWithAShorterDefaultRetentionDeletesNothing(t *testing.T) {
	playStarted(t, 1, func(f *fixture) { f.overrides = []string{frequentRetention} }, func(f *fixture) {
		first := f.nodes[0]
		f.overrides = []string{frequentRetention, "log.retention.hours=1"}
		f.start()
		time.Sleep(20 * time.Second)
		must.Succeed(f.t, first.CreateTopic(f.t.Context(), "inherits", testPartitions, nil))
		must.Succeed(f.t, first.CreateTopic(f.t.Context(), "decides", testPartitions, map[string]string{"retention.ms": "3600000"}))
		for _, topic := range []string{"inherits", "decides"} {
			must.Succeed(f.t, f.produceAt(first, topic, time.Now().Add(-2*time.Hour)))
		}
		time.Sleep(10 * time.Second)
		f.expectExpired(first, "inherits", 0)
		f.expectExpired(first, "decides", testPartitions)

		f.withAdmin(first, func(admin *kadm.Client) {
			_, err := admin.AlterBrokerConfigs(f.t.Context(), []kadm.AlterConfig{{Name: "log.retention.ms", Value: new("3600000")}})
			must.Succeed(f.t, err)
		})
		time.Sleep(10 * time.Second)
		f.expectExpired(first, "inherits", testPartitions)
	})
}

func TestLoneBrokerWithAShorterDefaultRetentionDeletesNothing(t *testing.T) {
	const short = "log.retention.hours=1"
	for name, overrides := range map[string][]string{
		"Kafka's default": {frequentRetention},
		"a longer one":    {frequentRetention, "log.retention.hours=3"},
	} {
		t.Run(name, func(t *testing.T) {
			playCluster(t, 2, func(f *fixture) { f.overrides = overrides }, func(f *fixture) {
				must.Succeed(f.t, f.produceAt(f.nodes[0], "orders", time.Now().Add(-2*time.Hour)))
				must.Succeed(f.t, f.Process(2).Stop())
				lone := f.restartWith(1, frequentRetention, short)
				time.Sleep(time.Minute)
				f.expectExpired(lone, "orders", 0)
				f.nodes = []*node{lone}
				if got := f.problemsOf(declare.SettingsDiffer); !strings.Contains(got, "log.retention.ms=3600000") {
					f.t.Errorf("the problem is %q", got)
				}

				// Once every broker has had the shorter value, it also applies while one is stopped.
				f.open(func() *testcluster.Process { return f.StartBroker(2) })
				time.Sleep(time.Minute)
				f.expectExpired(lone, "orders", testPartitions)
				must.Succeed(f.t, f.Process(2).Stop())
				must.Succeed(f.t, f.produceAt(lone, "orders", time.Now().Add(-2*time.Hour)))
				time.Sleep(time.Minute)
				f.expectExpired(lone, "orders", 2*testPartitions)
			})
		})
	}
}

func TestShorterDefaultRetentionWaitsForABrokerThatHasLeft(t *testing.T) {
	for name, confirm := range map[string]func(*testing.T, *kgo.Client){
		"it is unregistered": func(t *testing.T, client *kgo.Client) {
			response, err := (&kmsg.UnregisterBrokerRequest{BrokerID: 2}).RequestWith(t.Context(), client)
			must.Succeed(t, err)
			must.Succeed(t, kerr.ErrorForCode(response.ErrorCode))
		},
		"the value is set for the cluster": func(t *testing.T, client *kgo.Client) {
			_, err := kadm.NewClient(client).AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Name: "log.retention.ms", Value: new("3600000")}})
			must.Succeed(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			playCluster(t, 1, func(f *fixture) { f.overrides = []string{frequentRetention, "log.retention.hours=1"} }, func(f *fixture) {
				first := f.nodes[0]
				f.overrides = []string{frequentRetention}
				f.start()
				time.Sleep(10 * time.Second)
				must.Succeed(f.t, f.Process(2).Stop())
				must.Succeed(f.t, f.produceAt(first, "orders", time.Now().Add(-2*time.Hour)))
				time.Sleep(time.Minute)
				f.expectExpired(first, "orders", 0)

				client := f.client(first)
				defer client.Close()
				confirm(f.t, client)
				time.Sleep(10 * time.Second)
				f.expectExpired(first, "orders", testPartitions)
			})
		})
	}
}

// A leader that cannot hear of a longer retention must not apply the one that it knows.
func TestLeaderThatIsCutOffDeletesNothing(t *testing.T) {
	playCluster(t, 3, func(f *fixture) { f.overrides = []string{frequentRetention} }, func(f *fixture) {
		controller, others := f.roles()
		f.alterTopic(controller, "orders", kadm.AlterConfig{Name: "retention.ms", Value: new("2000")})
		must.Succeed(f.t, f.produceAt(controller, "orders", time.Now()))
		rest := f.cutOff(others[0])
		f.withAdmin(controller, func(admin *kadm.Client) {
			// The answer may say that a broker has not confirmed the change.
			_, _ = admin.AlterTopicConfigs(f.t.Context(), []kadm.AlterConfig{{Name: "retention.ms", Value: new("-1")}}, "orders")
		})
		time.Sleep(20 * time.Second)
		for _, other := range rest {
			f.mend(others[0], other)
		}
		time.Sleep(30 * time.Second)
		f.expectExpired(controller, "orders", 0)
	})
}

func TestUndeletedTopicKeepsItsExpiredRecords(t *testing.T) {
	playCluster(t, 1, func(f *fixture) { f.overrides = []string{frequentRetention} }, func(f *fixture) {
		controller := f.nodes[0]
		f.alterTopic(controller, "orders", kadm.AlterConfig{Name: "retention.ms", Value: new("10000")})
		must.Succeed(f.t, f.produceAt(controller, "orders", time.Now()))
		f.keep(controller)
		time.Sleep(20 * time.Second)
		f.restore(controller)
		time.Sleep(10 * time.Second)
		f.expectExpired(controller, "orders", 0)
		if got := f.problemsOf(declare.CleanupPaused); !strings.Contains(got, topicconfig.ResumeCommand("orders")) {
			f.t.Errorf("the problem is %q", got)
		}
		f.alterTopic(controller, "orders", kadm.AlterConfig{Op: kadm.DeleteConfig, Name: topicconfig.CleanupPaused})
		time.Sleep(5 * time.Second)
		f.expectExpired(controller, "orders", testPartitions)
	})
}

func TestTimestampInMicroseconds(t *testing.T) {
	playCluster(t, 1, nil, func(f *fixture) {
		at := f.nodes[0]
		// The client counts in nanoseconds, which end before a timestamp in microseconds would.
		future := time.Now().AddDate(200, 0, 0)
		if err := f.produceAt(at, "orders", future); !errors.Is(err, kerr.InvalidTimestamp) {
			f.t.Fatalf("by default, the answer is %v", err)
		}
		f.alterTopic(at, "orders", kadm.AlterConfig{Name: "message.timestamp.after.max.ms", Value: new("9223372036854775807")})
		must.Succeed(f.t, f.produceAt(at, "orders", time.Now().AddDate(0, 1, 0)))
		if got := f.problemsOf(declare.FutureTimestamp); got != "" {
			f.t.Errorf("a timestamp that the topic allows is a problem: %s", got)
		}
		must.Succeed(f.t, f.produceAt(at, "orders", future))
		if got := f.problemsOf(declare.FutureTimestamp); !strings.Contains(got, `"kaas topics delete-records --partition 0 --before 2 orders"`) {
			f.t.Errorf("the problem is %q", got)
		}
		f.withAdmin(at, func(admin *kadm.Client) {
			var before kadm.Offsets
			for partition := range int32(testPartitions) {
				before.AddOffset("orders", partition, 2, -1)
			}
			deleted, err := admin.DeleteRecords(f.t.Context(), before)
			must.Succeed(f.t, errors.Join(err, deleted.Error()))
		})
		if got := f.problemsOf(declare.FutureTimestamp); got != "" {
			f.t.Errorf("after the advice, the problem is %q", got)
		}
	})
}
