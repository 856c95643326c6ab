package api_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
)

// failures is the record of the broker second.
type failures struct {
	api.Failure
	fences int64
}

func (*failures) Ping(context.Context, []int32) {}
func (f *failures) Fences() int64               { return f.fences }

func (f *failures) Of(node int32) api.Failure {
	return map[int32]api.Failure{second: f.Failure}[node]
}

func TestLimitsOfAMetadataHold(t *testing.T) {
	for name, c := range map[string]struct {
		software         string
		leader, assigned int32
		ago, want        time.Duration
	}{
		"a silent leader":           {"kgo", second, second, 0, 4 * time.Second},
		"a later request":           {"kgo", second, second, 3 * time.Second, time.Second},
		"another leader":            {"kgo", third, third, 0, 0},
		"a takeover":                {"kgo", api.NoBroker, third, 0, 0},
		"fenced, with no successor": {"kgo", api.NoBroker, dead, time.Second, 2 * time.Second},
		"an offline partition":      {"kgo", api.NoBroker, dead, time.Hour, 0},
		"librdkafka":                {"librdkafka", second, second, 0, 0},
		"Java":                      {"apache-kafka-java", second, second, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				brokers := newCluster()
				b := newBench(t, brokers.use)
				b.topic("t", 1)
				b.conn.SetClientSoftware(c.software, "2.11.1")
				began := time.Now()
				brokers.leaders["t-0"] = api.Leadership{Leader: c.leader, Assigned: c.assigned, Lost: began.Add(-c.ago)}
				b.handlers.Failures = &failures{Failure: api.Failure{Silent: began.Add(-c.ago)}}
				ask[*kmsg.MetadataResponse](b, metadataRequest(12, "t"))
				if got := time.Since(began); got != c.want {
					t.Errorf("answered after %v, want %v", got, c.want)
				}
			})
		})
	}
}

func TestOnlyMetadataNamesTheNextLeader(t *testing.T) {
	for name, c := range map[string]struct {
		leader, assigned int32
		ago              time.Duration
		want             string
	}{
		"a takeover":             {api.NoBroker, third, 2999 * time.Millisecond, "error 0, leader 9, epoch 4, ISR [9]"},
		"a long takeover":        {api.NoBroker, third, 3 * time.Second, "error 5, leader -1, epoch 4, ISR []"},
		"a fenced successor":     {api.NoBroker, dead, 0, "error 5, leader -1, epoch 4, ISR []"},
		"one without a listener": {api.NoBroker, unreachable, 0, "error 5, leader -1, epoch 4, ISR []"},
		"a revived leadership":   {second, second, time.Hour, "error 0, leader 8, epoch -1, ISR [8]"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				brokers := newCluster()
				b := newBench(t, brokers.use)
				b.topic("t", 1)
				b.conn.SetClientSoftware("apache-kafka-java", "4.4.0")
				brokers.leaders["t-0"] = api.Leadership{Leader: c.leader, Epoch: 3, Assigned: c.assigned, Lost: time.Now().Add(-c.ago)}
				row := ask[*kmsg.MetadataResponse](b, metadataRequest(12, "t")).Topics[0].Partitions[0]
				if got := fmt.Sprintf("error %d, leader %d, epoch %d, ISR %v", row.ErrorCode, row.Leader, row.LeaderEpoch, row.ISR); got != c.want {
					t.Errorf("Metadata has %s, want %s", got, c.want)
				}
				exact := ask[*kmsg.DescribeTopicPartitionsResponse](b, kmsg.NewPtrDescribeTopicPartitionsRequest()).Topics[0].Partitions[0]
				if exact.LeaderID != c.leader || exact.LeaderEpoch != 3 {
					t.Errorf("DescribeTopicPartitions has %+v", exact)
				}
			})
		})
	}
}

func TestFullFetchOfPlatformaticOmitsMovedPartitions(t *testing.T) {
	codes := func(response *kmsg.FetchResponse) string {
		byPartition := map[int32]int16{}
		for _, topic := range response.Topics {
			for _, row := range topic.Partitions {
				byPartition[row.Partition] = row.ErrorCode
			}
		}
		return fmt.Sprint(byPartition)
	}
	for software, want := range map[string]string{"": "map[0:0]", "kgo": "map[0:0 1:6]"} {
		synctest.Test(t, func(t *testing.T) {
			brokers := newCluster()
			b := newBench(t, brokers.use)
			b.conn.SetClientSoftware(software, "")
			topic := b.topic("t", 2)
			brokers.leaders["t-1"] = api.Leadership{Leader: second, Epoch: 2, Assigned: second}
			request, began := fetchRequest(17, topic, 0, 0), time.Now()
			request.Topics = append(request.Topics, fetchRequest(17, topic, 1, 0).Topics...)
			request.SessionEpoch, request.MinBytes, request.MaxWaitMillis = 0, 1, 5000
			full := b.fetch(request)
			if got := codes(full); got != want || time.Since(began) > time.Second/2 {
				t.Errorf("%q: the full response has %s after %v, want %s", software, got, time.Since(began), want)
			}
			request.SessionID, request.SessionEpoch = full.SessionID, 1
			if got := codes(b.fetch(request)); got != "map[1:6]" {
				t.Errorf("%q: the incremental response has %s", software, got)
			}
		})
	}
}
