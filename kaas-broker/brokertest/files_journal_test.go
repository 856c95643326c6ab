package brokertest_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
)

func TestFullDiskRefusesJournaledRecords(t *testing.T) {
	testtier.Change(t)
	broker := brokertest.StartCluster(t, 1, brokertest.Config("kaas.commit.interval.ms", "1")).Broker(1)
	broker.CreateTopic("orders", 1, nil)
	client := newClient(t, broker, byName(), kgo.DefaultProduceTopic("orders"))
	produce(t, client, "orders", "before")
	broker.HookFiles(brokertest.FullDisk())
	if code := produceOnce(t, client, "orders"); code != kerr.KafkaStorageError.Code {
		t.Errorf("Produce answered %v", kerr.ErrorForCode(code))
	}
}
