package cli_test

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster/clustertest"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// requestCounter counts the requests of the command line by broker and API. It does not see the
// ApiVersions and SASL requests that open a connection.
type requestCounter struct {
	mutex  sync.Mutex
	counts map[int]map[string]int
}

func (c *requestCounter) adjust(p *testcluster.Process, o *broker.Options) {
	o.WrapAPI = func(api protocol.API) protocol.API {
		start := api.Start
		api.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
			if id := r.Header.ClientID; id != nil && *id == "kaas" {
				c.add(p.Node, kmsg.NameForKey(r.Header.Key))
			}
			return start(ctx, r)
		}
		return api
	}
}

func (c *requestCounter) add(node int, api string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.counts == nil {
		c.counts = map[int]map[string]int{}
	}
	if c.counts[node] == nil {
		c.counts[node] = map[string]int{}
	}
	c.counts[node][api]++
}

// take also waits for the probes that outlast a command.
func (c *requestCounter) take() map[int]map[string]int {
	time.Sleep(time.Second)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	counts := c.counts
	c.counts = nil
	return counts
}

func total(counts map[string]int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}

func TestStatusSendsAtMostThreeRequestsToEachBroker(t *testing.T) {
	var counter requestCounter
	clustertest.Play(t, testcluster.Options{Brokers: 3, Volumes: []string{"bulk"}, Adjust: counter.adjust}, func(s *clustertest.Site) {
		s.Kaas("topics create orders --partitions 6")
		s.Kaas("snapshots create nightly")
		for _, servers := range append(s.Bootstrap(), strings.Join(s.Bootstrap(), ",")) {
			counter.take()
			output := s.Kaas("status -b " + servers)
			for _, want := range []string{"Partitions: 6", "bulk", "nightly", "No problems."} {
				if !strings.Contains(strings.Join(strings.Fields(output), " "), want) {
					s.T.Errorf("the output lacks %q:\n%s", want, output)
				}
			}
			counts := counter.take()
			for node := 1; node <= 3; node++ {
				if n := total(counts[node]); n < 1 || n > 3 {
					s.T.Errorf("through %s, broker %d gets %v", servers, node, counts[node])
				}
			}
		}
	})
}

// each formats a text for the numbers below count, and joins the results with spaces.
func each(count int, format string) string {
	var texts []string
	for i := range count {
		texts = append(texts, fmt.Sprintf(format, i))
	}
	return strings.Join(texts, " ")
}

// populate makes count of each thing that the commands take, but the topics t0 and so on must exist.
func populate(s *clustertest.Site, count int) {
	client, ctx := s.NewClient(), s.T.Context()
	succeed := func(code int16) { must.Succeed(s.T, kerr.ErrorForCode(code)) }
	for i := range count {
		topic := fmt.Sprint("t", i)
		must.Succeed(s.T, client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("v")}).FirstErr())
		s.Kaas(fmt.Sprintf("groups reset-offsets g%d -t %s --to 0", i, topic))
		s.Kaas(fmt.Sprintf("groups reset-offsets s%d -t %s --to 0 --share", i, topic))
	}
	for i := range count {
		streams := kmsg.NewPtrStreamsGroupHeartbeatRequest()
		streams.Group, streams.MemberID, streams.ProcessID, streams.RebalanceTimeoutMillis = fmt.Sprint("app", i), "member", new("process"), 60_000
		streams.ActiveTasks, streams.StandbyTasks, streams.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
		streams.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
			{SubtopologyID: "0", SourceTopics: []string{fmt.Sprint("t", i)}},
		}}
		joined, err := streams.RequestWith(ctx, client.Broker(1))
		must.Succeed(s.T, err)
		succeed(joined.ErrorCode)

		consumer := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		consumer.Group, consumer.MemberID, consumer.RebalanceTimeoutMillis = "readers", fmt.Sprint("member", i), 60_000
		consumer.SubscribedTopicNames, consumer.Topics = []string{"t0"}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		subscribed, err := consumer.RequestWith(ctx, client)
		must.Succeed(s.T, err)
		succeed(subscribed.ErrorCode)

		producer := kmsg.NewPtrInitProducerIDRequest()
		producer.TransactionalID, producer.TransactionTimeoutMillis = new(fmt.Sprint("x", i)), 60_000
		registered, err := producer.RequestWith(ctx, client)
		must.Succeed(s.T, err)
		succeed(registered.ErrorCode)
	}
}

// maxMetadataRequests is a bound, because most of them are probes, which race with a command's end.
const maxMetadataRequests = 20

// countedCommand has a text in braces for each item, and + for a space in an argument. Its requests
// are those besides Metadata. One with a failure must print that.
type countedCommand struct {
	line     string
	requests int
	failure  string
}

// countedCommands run in this order. The first creates the topics.
var countedCommands = []countedCommand{
	{line: "topics create {t%d} --partitions 2", requests: 1},
	{line: "groups describe {app%d}", requests: 6},
	{line: "groups remove-member readers --all", requests: 5},
	{line: "status", requests: 1},
	{line: "topics list", requests: 2},
	{line: "topics describe {t%d}", requests: 5},
	{line: "topics describe {t%d} -o yaml", requests: 1},
	{line: "topics describe {missing%d}", requests: 0, failure: "no such topic"},
	{line: "topics create {t%d} --partitions 3 --if-not-exists", requests: 1},
	{line: "topics alter {t%d} --config retention.ms=3600000 --config retention.bytes=100000000 --partitions 3", requests: 10},
	{line: "groups list", requests: 9},
	{line: "groups describe {g%d}", requests: 5},
	{line: "groups describe {s%d}", requests: 8},
	{line: "groups describe {missing%d}", requests: 7, failure: "no such group"},
	{line: "groups reset-offsets all {-t t%d} --to latest", requests: 10},
	{line: "groups reset-offsets all {-t t%d} --to 1h", requests: 7},
	{line: "groups delete-offsets all {-t t%d}", requests: 4},
	{line: "transactions list", requests: 1},
	{line: "transactions describe {x%d}", requests: 2},
	{line: "transactions abort {x%d}", requests: 2},
	{line: "users add ada {--allow read+topic+t%d}", requests: 4},
	{line: "users password ada", requests: 7},
	{line: "acls create ada {--allow write+topic+t%d}", requests: 2},
	{line: "acls list", requests: 1},
	{line: "acls list -t t0", requests: 1},
	{line: "users list", requests: 2},
	{line: "quotas set --user ada producer_byte_rate=1MiB consumer_byte_rate=1MiB", requests: 2},
	{line: "quotas list", requests: 1},
	{line: "export", requests: 7},
	{line: "quotas delete --user ada", requests: 2},
	{line: "acls delete ada {--allow write+topic+t%d}", requests: 2},
	{line: "users remove ada", requests: 9},
	{line: "topics delete {t%d} --dry-run", requests: 8},
	{line: "groups delete {g%d} {s%d}", requests: 7},
	{line: "topics delete {t%d}", requests: 4},
}

func (c countedCommand) run(s *clustertest.Site, count int) {
	var line strings.Builder
	for i, part := range strings.Split(strings.ReplaceAll(c.line, "}", "{"), "{") {
		if i%2 == 1 {
			part = each(count, part)
		}
		line.WriteString(part)
	}
	arguments := strings.Fields(line.String())
	for i := range arguments {
		arguments[i] = strings.ReplaceAll(arguments[i], "+", " ")
	}
	if output, succeeded := s.TryArguments(arguments); succeeded != (c.failure == "") || !strings.Contains(output, c.failure) {
		s.T.Errorf("kaas %s:\n%s", c.line, output)
	}
}

func TestCommandsSendEachKindOfRequestOnceForAllItems(t *testing.T) {
	settings := []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"}
	var small []map[string]int
	for _, count := range []int{3, 30} {
		var counter requestCounter
		clustertest.Play(t, testcluster.Options{Brokers: 1, Settings: settings, Adjust: counter.adjust}, func(s *clustertest.Site) {
			for i, c := range countedCommands {
				counter.take()
				c.run(s, count)
				sent := counter.take()[1]
				if sent["Metadata"] > maxMetadataRequests {
					s.T.Errorf("kaas %s sends %d Metadata requests for %d items", c.line, sent["Metadata"], count)
				}
				delete(sent, "Metadata")
				if len(small) == i {
					small = append(small, sent)
				}
				if total(sent) != c.requests || !maps.Equal(sent, small[i]) {
					s.T.Errorf("kaas %s sends %d requests for %d items, want %d: %v", c.line, total(sent), count, c.requests, sent)
				}
				if i == 0 {
					populate(s, count)
				}
			}
		})
	}
}
