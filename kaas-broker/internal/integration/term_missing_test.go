package integration_test

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

// Only the active controller knows which data is missing, so it also judges what others forward.
func TestNoBrokerCreatesATopicWithMissingData(t *testing.T) {
	testtier.Change(t)
	t.Parallel()
	var known atomic.Bool
	var brokers []*broker.Broker
	dir := t.TempDir()
	for _, id := range []string{"0", "1"} {
		b := open(t, broker.Options{
			Config:      load(t, "--health-addr", "off", "--data-dir", dir, "--node-id", id, "--peer-listener", "127.0.0.1:0"),
			MissingData: func() ([]string, bool) { return []string{"orders"}, known.Load() },

			MayCreateCluster: newCluster,
		})
		serve(t, b)
		brokers = append(brokers, b)
	}
	for _, step := range []struct {
		known bool
		topic string
		want  error
	}{{false, "other", kerr.LeaderNotAvailable}, {true, "orders", kerr.UnknownTopicOrPartition}, {true, "other", nil}} {
		known.Store(step.known)
		for id := len(brokers) - 1; id >= 0; id-- {
			request := kmsg.NewPtrMetadataRequest()
			request.Topics, request.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{{Topic: &step.topic}}, true
			response, err := request.RequestWith(within(t), newClient(t, brokers[id]).SeedBrokers()[0])
			if err != nil {
				t.Fatal(err)
			}
			if got := kerr.ErrorForCode(response.Topics[0].ErrorCode); !errors.Is(got, step.want) {
				t.Errorf("broker %d, %+v: got %v", id, step, got)
			}
		}
	}
}
