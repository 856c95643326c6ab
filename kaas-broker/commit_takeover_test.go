package broker_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
)

func TestCommitOfLibrdkafkaWaitsForTheNewCoordinator(t *testing.T) {
	for name, test := range map[string]struct {
		software string
		takeover time.Duration
		want     error
	}{
		"a short takeover": {"librdkafka", 1500 * time.Millisecond, nil},
		"a long takeover":  {"librdkafka", 10 * time.Second, kerr.NotCoordinator},
		"another library":  {"kgo", 1500 * time.Millisecond, kerr.NotCoordinator},
	} {
		t.Run(name, func(t *testing.T) {
			playCluster(t, 2, nil, func(f *fixture) {
				survivor, others := f.roles()
				request := kmsg.NewPtrOffsetCommitRequest()
				for i := 0; request.Group == "" || survivor.parts.Groups.Status(request.Group) == nil; i++ {
					request.Group = fmt.Sprint("group-", i)
				}
				request.Topics = []kmsg.OffsetCommitRequestTopic{{
					Topic: "orders", TopicID: f.ordersKey().Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1, LeaderEpoch: -1}},
				}}
				client := f.client(survivor, kgo.SoftwareNameAndVersion(test.software, "2.11.1"))
				defer client.Close()
				commit := func() error {
					response, err := request.RequestWith(f.t.Context(), client.SeedBrokers()[0])
					must.Succeed(f.t, err)
					return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
				}

				began := time.Now() // virtual time
				if err := commit(); !errors.Is(err, kerr.NotCoordinator) || time.Since(began) > time.Second {
					f.t.Errorf("another broker's group: %v after %v", err, time.Since(began))
				}
				f.block(test.takeover, inCoordinatorPartition, survivor)
				others[0].process.Kill()
				time.Sleep(500 * time.Millisecond)
				if err := commit(); !errors.Is(err, test.want) {
					f.t.Errorf("during the takeover: %v, want %v", err, test.want)
				}
			})
		})
	}
}
