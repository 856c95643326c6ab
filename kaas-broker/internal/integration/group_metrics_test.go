package integration_test

import (
	"maps"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
)

// commitOfOrders is a standalone commit of the group g, from partition 0 on.
func commitOfOrders(offsets ...int64) *kmsg.OffsetCommitRequest {
	topic := kmsg.OffsetCommitRequestTopic{Topic: "orders"}
	for i, offset := range offsets {
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: int32(i), Offset: offset})
	}
	return &kmsg.OffsetCommitRequest{Version: 7, Group: "g", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{topic}}
}

func TestActiveGroupWithoutALagMetricIsAProblem(t *testing.T) {
	testtier.Nightly(t) // waits ten seconds for the first sample
	d := newDamageable(t, 2)
	d.start("--override", "kaas.metrics.max.group.offsets=1")
	if _, err := commitOfOrders(2, 2).RequestWith(within(t), d.client); err != nil {
		t.Fatal(err)
	}
	for _, gauge := range []string{"kaas.group.offsets.stored", "kaas.group.offsets.omitted"} {
		if got := d.gauges.read(gauge); !maps.Equal(got, map[string]int64{"": 2}) {
			t.Errorf("%s is %v", gauge, got)
		}
	}
	testwait.Until(t, waitTimeout, "the problem is listed", func() bool { return d.gauges.read("kaas.problems")["GroupMetricsOmitted"] == 1 })
}
