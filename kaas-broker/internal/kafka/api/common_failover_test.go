package api_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
)

func TestLimitsOfAMetadataHold(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		software         string
		busy, silent     bool
		sinceCrash, want time.Duration
	}{
		"franz-go":                       {"kgo", true, false, 0, 2000 * ms},
		"franz-go, no reported load":     {"kgo", false, false, 200 * ms, 800 * ms},
		"franz-go, before the fence":     {"kgo", false, true, time.Hour, 1000 * ms},
		"franz-go, an offline partition": {"kgo", false, false, time.Hour, 0},
		"librdkafka":                     {"librdkafka", true, false, 0, 1000 * ms},
		"librdkafka, a later request":    {"librdkafka", true, false, 1700 * ms, 300 * ms},
		"librdkafka, no reported load":   {"librdkafka", false, false, 0, 0},
		"Java":                           {"apache-kafka-java", true, false, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				brokers := newCluster()
				b := newBench(t, brokers.use)
				b.topic("t", 1)
				b.conn.SetClientSoftware(c.software, "2.11.1")
				brokers.brokers[1].Fenced = true
				brokers.leaders["t-0"] = api.Leadership{Leader: api.NoBroker, Assigned: brokers.brokers[2].NodeID, Busy: c.busy}
				began := time.Now()
				b.handlers.CrashedAt = func(int32) time.Time { return began.Add(-c.sinceCrash) }
				if c.silent {
					b.handlers.Silent = func(context.Context, []int32) []int32 { return []int32{brokers.brokers[1].NodeID} }
				}
				ask[*kmsg.MetadataResponse](b, metadataRequest(12, "t"))
				if got := time.Since(began); got != c.want {
					t.Errorf("answered after %v, want %v", got, c.want)
				}
			})
		})
	}
}
