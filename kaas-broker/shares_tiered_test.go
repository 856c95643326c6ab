package broker_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
)

func TestRemoteFailuresUseNoDeliveryAttempt(t *testing.T) {
	playTiered(t, 1, func(c tiered) {
		c.fill()
		_, err := c.ask(c.nodes[0], &kmsg.AlterShareGroupOffsetsRequest{GroupID: billing, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
			{Topic: "orders", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: 0}}},
		}})
		must.Succeed(c.t, err)
		id, _ := c.nodes[0].parts.Catalog.TopicID("orders")
		fetch := func() kmsg.ShareFetchResponseTopicPartition {
			time.Sleep(time.Minute) // earlier downloads end
			response, err := c.ask(c.nodes[0], &kmsg.ShareFetchRequest{
				GroupID: new(billing), MemberID: new("worker"), MaxBytes: 1 << 20, MaxRecords: 1,
				Topics: []kmsg.ShareFetchRequestTopic{{TopicID: id, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}},
			})
			must.Succeed(c.t, err)
			return response.(*kmsg.ShareFetchResponse).Topics[0].Partitions[0]
		}
		c.store.Set(storeDown)
		if got := fetch(); got.ErrorCode != kerr.KafkaStorageError.Code {
			c.t.Errorf("the store is down: %+v", got)
		}
		c.store.Set(remotetest.Hang)
		if got := fetch(); got.ErrorCode != 0 || len(got.AcquiredRecords) > 0 {
			c.t.Errorf("the store hangs: %+v", got)
		}
		c.store.Set(nil)
		got := fetch()
		if acquired := got.AcquiredRecords; len(got.Records) == 0 || len(acquired) != 1 || acquired[0].LastOffset != 0 || acquired[0].DeliveryCount != 1 {
			c.t.Errorf("the store is back: %+v", got)
		}
	})
}
