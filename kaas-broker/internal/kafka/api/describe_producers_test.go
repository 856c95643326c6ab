package api_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

func TestDescribeProducersOmitsExpiredProducers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := groupBench(t, func(s *setup) {
			loaded, err := config.Load(config.Input{Args: []string{"--override", "producer.id.expiration.ms=1000"}})
			must.Succeed(t, err)
			s.config.Values = loaded.Values
		})
		w := b.writer("w")
		w.add(3, "events", 0)
		expectCode(t, "produce", w.produce("events", "x"), nil)
		request := kmsg.NewPtrDescribeProducersRequest()
		request.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: "events", Partitions: []int32{0}}}
		expectAfter := func(idle time.Duration, state string, want int) {
			t.Helper()
			time.Sleep(idle)
			if got := ask[*kmsg.DescribeProducersResponse](b, request).Topics[0].Partitions[0].ActiveProducers; len(got) != want {
				t.Errorf("%s: got %+v, want %d producers", state, got, want)
			}
		}
		expectAfter(2*time.Second, "in a transaction", 1)
		expectCode(t, "commit", w.end(3, true), nil)
		expectAfter(time.Second/2, "idle", 1)
		expectAfter(time.Second, "expired", 0)
	})
}
