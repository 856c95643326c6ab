package usage_test

import (
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func TestTableIgnoresReplacedLeadersAndUnknownPartitions(t *testing.T) {
	topic := &assignment.Topic{Name: "shop.orders", ID: uuid.New(), State: assignment.Live, Partitions: make([]assignment.Partition, 1)}
	a := assignment.With(assignment.Assignment{}, []*assignment.Topic{topic})
	table := usage.NewTable(usage.TableOptions{Assignment: func() *assignment.Assignment { return a }})
	table.Report([]active.PartitionSize{
		{Key: active.Key{Topic: topic.ID}, Epoch: 2, Bytes: 20},
		{Key: active.Key{Topic: topic.ID}, Epoch: 1, Bytes: 10},
		{Key: active.Key{Topic: topic.ID, Partition: 1}, Epoch: 3, Bytes: 1},
		{Key: active.Key{Topic: topic.ID, Partition: -1}, Epoch: 3, Bytes: 1},
		{Key: active.Key{Topic: uuid.New()}, Epoch: 3, Bytes: 1},
	})
	if bytes, complete := table.Size(topic); bytes != 20 || !complete {
		t.Errorf("the size is %d, complete %t", bytes, complete)
	}
}
