package statuspage

import (
	"net/url"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

func TestWhichMembersAreReconciling(t *testing.T) {
	orders := func(partitions ...int32) []consumer.TopicPartitions {
		return []consumer.TopicPartitions{{Topic: "orders", Partitions: partitions}}
	}
	got := consumersOf(&consumer.Description{AssignmentEpoch: 5, Members: []consumer.MemberDescription{
		{MemberID: "behind", Epoch: 4},
		{MemberID: "waiting", Epoch: 5, Assignment: orders(0), Target: orders(0, 1)},
		{MemberID: "stable\n", InstanceID: new("pod-1"), ClientID: "web", Epoch: 5, Assignment: orders(2), Target: orders(2)},
	}})
	equal(t, "members", got, []Consumer{
		{ID: "behind", Epoch: 4, Reconciling: true, Assignment: map[string][]int32{}},
		{ID: "waiting", Epoch: 5, Reconciling: true, Assignment: map[string][]int32{"orders": {0}}},
		{ID: `stable\n`, Instance: "pod-1", Client: "web", Epoch: 5, Assignment: map[string][]int32{"orders": {2}}},
	})
}

func TestClassicAssignmentsAreNormalized(t *testing.T) {
	g := &coordinator.GroupSummary{State: group.Stable, ClassicMembers: []consumer.MemberDescription{{
		MemberID: "a", ClientID: "web\n", Assignment: []consumer.TopicPartitions{
			{Topic: "orders", Partitions: []int32{2, 0}}, {Topic: "unknown", Partitions: []int32{0}}, {Topic: "orders", Partitions: []int32{1, 2}},
		},
	}}}
	exists := func(topic string) bool { return topic == "orders" }
	equal(t, "members", classicConsumersOf(g, exists), []Consumer{{ID: "a", Client: `web\n`, Assignment: map[string][]int32{"orders": {0, 1, 2}}}})
	g.State = group.PreparingRebalance
	equal(t, "reconciling", classicConsumersOf(g, exists)[0].Reconciling, true)
}

func TestGroupsThatReadATopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		c.brokers[1].part.Groups[0].Offsets["other"] = []Offset{{0, 1}}
		c.brokers[2].part.Groups = []Group{
			{Name: "assigned", Type: "share", Consumers: []Consumer{{Assignment: map[string][]int32{"orders": {0}}}}},
			{Name: "elsewhere", Offsets: map[string][]Offset{"other": {{0, 1}}}},
		}
		c.start(t)
		equal(t, "groups", get[tablePage[groupRow]](t, c.brokers[0], "readers?topic=orders").Rows, []groupRow{
			{Name: "assigned", Type: "share", Coordinator: 2},
			{Name: "billing", Type: "classic", State: "Stable", Members: 2, Coordinator: 1, Partitions: 3, Lag: 40},
		})
	})
}

func TestGroupIsFoundByItsIDAndByItsDisplayName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, ids := ordersCluster(), []string{"", "a&b=c#d/../%2F +", "two\nlines", strings.Repeat("ä", 1000)}
		for i, id := range ids {
			c.brokers[2].part.Groups = append(c.brokers[2].part.Groups, Group{Name: displayName(id), Type: "classic", Members: i})
		}
		c.start(t)
		for i, id := range ids {
			for _, name := range []string{id, displayName(id)} {
				equal(t, name, get[*groupRow](t, c.brokers[0], "group?group="+url.QueryEscape(name)),
					&groupRow{Name: displayName(id), Type: "classic", Members: i, Coordinator: 2})
			}
		}
		equal(t, "missing group", get[*groupRow](t, c.brokers[0], "group?group=bill"), nil)
		equal(t, "missing topic", get[*topicRow](t, c.brokers[0], "topic?topic=order"), nil)
	})
}

func TestMembersOfAConsumerGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		g := &c.brokers[1].part.Groups[0]
		g.Type, g.State, g.Members = "consumer", "Reconciling", 3
		g.Offsets["unreported"] = []Offset{{0, 1}}
		g.Consumers = []Consumer{
			{ID: "a", Client: "web", Epoch: 4, Reconciling: true, Assignment: map[string][]int32{"orders": {0, 1}, "unreported": {0}}},
			{ID: "b", Instance: "pod-1", Client: "web", Epoch: 5, Assignment: map[string][]int32{"orders": {2}}},
			{ID: "c", Client: "web", Epoch: 5},
		}
		c.start(t)
		b := c.brokers[0]
		equal(t, "groups", get[tablePage[groupRow]](t, b, "groups?sort=type").Rows,
			[]groupRow{{Name: "billing", Type: "consumer", State: "Reconciling", Members: 3, Coordinator: 1, Partitions: 4, Lag: 40, Partial: true}})
		equal(t, "members", get[tablePage[memberRow]](t, b, "members?group=billing&sort=-lag").Rows, []memberRow{
			{ID: "b", Instance: "pod-1", Client: "web", Epoch: 5, Partitions: 1, Assignment: "orders:2", Lag: 30},
			{ID: "a", Client: "web", Epoch: 4, Reconciling: true, Partitions: 3, Assignment: "orders:0-1;unreported:0", Lag: 10, Partial: true},
			{ID: "c", Client: "web", Epoch: 5},
		})
		equal(t, "worst lag", get[tablePage[offsetRow]](t, b, "offsets?group=billing&sort=-lag&limit=1").Rows,
			[]offsetRow{{Topic: "orders", Partition: 2, Committed: 70, Reported: true, End: 100, Lag: 30, Members: 1, Member: "b", Client: "web"}})
	})
}

func TestRecordsThatWereDeletedUnreadAreMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		for _, b := range c.brokers {
			b.part.Logs["orders"][0].Start = 95
		}
		c.start(t)
		equal(t, "group", get[groupRow](t, c.brokers[0], "group?group=billing").Missed, 30)
		equal(t, "partition", get[tablePage[offsetRow]](t, c.brokers[0], "offsets?group=billing&sort=-lag").Rows[0].Missed, 25)
	})
}

func TestMembersOfAShareGroupHaveTheLagOfACommonPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, shared := ordersCluster(), map[string][]int32{"orders": {2}}
		g := &c.brokers[1].part.Groups[0]
		g.Type, g.Consumers = "share", []Consumer{{ID: "a", Assignment: shared}, {ID: "b", Assignment: shared}}
		c.start(t)
		equal(t, "members", get[tablePage[memberRow]](t, c.brokers[0], "members?group=billing").Rows, []memberRow{
			{ID: "a", Partitions: 1, Assignment: "orders:2", Lag: 30}, {ID: "b", Partitions: 1, Assignment: "orders:2", Lag: 30},
		})
		equal(t, "readers", get[tablePage[offsetRow]](t, c.brokers[0], "offsets?group=billing&sort=-lag").Rows[0].Members, 2)
	})
}

func TestPartitionsWithoutAnOffsetLagFromTheLogStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		c.brokers[1].part.Logs["orders"][0].Start = 40
		c.brokers[2].part.Groups = []Group{
			{Name: "stopped", Offsets: map[string][]Offset{"orders": {{0, 100}, {2, -1}}}},
			{Name: "rebalancing", Topics: []string{"orders"}},
			{Name: "assigned", Consumers: []Consumer{{Assignment: map[string][]int32{"orders": {1}}}}},
			{Name: "share", Type: "share", Offsets: map[string][]Offset{"orders": {{0, 93}}}},
		}
		c.start(t)
		b := c.brokers[0]
		for name, want := range map[string][]int64{"stopped": {0, 60, 100}, "rebalancing": {100, 60, 100}, "assigned": {100, 60, 100}, "share": {7}} {
			var lags []int64
			var total int64
			for _, row := range get[tablePage[offsetRow]](t, b, "offsets?group="+name).Rows {
				lags = append(lags, row.Lag)
				total += row.Lag
			}
			equal(t, name, lags, want)
			for _, query := range []string{"groups?filter=", "readers?topic=orders&filter="} {
				row := get[tablePage[groupRow]](t, b, query+name).Rows[0]
				equal(t, query+name, []int64{row.Lag, row.Missed, int64(row.Partitions)}, []int64{total, 0, int64(len(want))})
			}
		}
		equal(t, "member", get[tablePage[memberRow]](t, b, "members?group=assigned").Rows[0].Lag, 60)
	})
}
