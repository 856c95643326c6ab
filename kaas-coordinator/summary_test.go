package coordinator_test

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

func TestSummariesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, prepared(t), coordinator.Options{Slots: 1}, "a")
		for _, id := range []string{"c", "a", "b"} {
			must.Succeed(t, p.commit(id, commitOf("t", 0, 5)))
			must.Succeed(t, p.commit(id, commitOf("t", 1, 6)))
		}
		for _, test := range []struct{ groups, offsets, want int }{{9, 9, 3}, {2, 9, 2}, {9, 3, 1}, {0, 9, 0}} {
			groups, omitted := p.Summaries(test.groups, test.offsets)
			if len(groups) != test.want || omitted != 3-test.want {
				t.Fatalf("%+v: got %+v, and %d omitted", test, groups, omitted)
			}
			for i, g := range groups {
				if g.ID != "abc"[i:i+1] || g.State != group.Empty || g.Members != 0 || len(g.Offsets) != 2 || g.Offsets[1].Offset != 6 {
					t.Errorf("%+v: group %d is %+v", test, i, g)
				}
			}
		}
	})
}

func TestSummariesDescribeClassicGroups(t *testing.T) {
	twoPartitions := []byte{0, 0, 0, 0, 0, 1, 0, 1, 't', 0, 0, 0, 2, 0, 0, 0, 4, 0, 0, 0, 7, 255, 255, 255, 255}
	for name, test := range map[string]struct {
		protocolType string
		assignment   []byte
		limit        int
		want         string
	}{
		"consumers":            {"consumer", twoPartitions, 3, "client t[4 7]"},
		"over the limit":       {"consumer", twoPartitions, 2, ""},
		"malformed assignment": {"consumer", twoPartitions[:18], 3, "client"},
		"workers of Connect":   {"connect", twoPartitions, 3, "client"},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, join := start(t, prepared(t), coordinator.Options{Slots: 1}, "a"), joining("")
			join.ProtocolType = test.protocolType
			joined, err := p.Join(t.Context(), "g", join)
			must.Succeed(t, err)
			_, err = p.Sync(t.Context(), "g", group.SyncRequest{
				Identity:    group.Identity{MemberID: joined.MemberID, Generation: joined.Generation},
				Assignments: []group.Assignment{{MemberID: joined.MemberID, Data: test.assignment}},
			})
			must.Succeed(t, err)
			groups, _ := p.Summaries(1, test.limit)
			got := ""
			for _, m := range groups[0].ClassicMembers {
				got += m.ClientID
				for _, topic := range m.Assignment {
					got += fmt.Sprint(" ", topic.Topic, topic.Partitions)
				}
			}
			if got != test.want {
				t.Errorf("%s: got %q, want %q", name, got, test.want)
			}
		})
	}
}

func TestSummariesDescribeConsumerGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options, _ := withConsumers(partitionCounts{"t": 4})
		options.Slots = 1
		p := start(t, prepared(t), options, "a")
		for _, id := range []string{"a", "b"} {
			(&reader{group: id, id: "x"}).expect(t, p, 2, 4)
		}
		// A group counts one member and four partitions towards the limit.
		for budget, want := range map[int][2]bool{0: {false, false}, 5: {true, false}, 6: {true, true}} {
			groups, omitted := p.Summaries(9, budget)
			if len(groups) != 2 || omitted != 0 {
				t.Fatalf("room for %d: got %+v, and %d omitted", budget, groups, omitted)
			}
			for i, g := range groups {
				if g.Type != group.Consumer || g.Members != 1 || (g.Consumer != nil) != want[i] {
					t.Errorf("room for %d: group %d is %+v", budget, i, g)
				} else if want[i] && len(g.Consumer.Members[0].Assignment[0].Partitions) != 4 {
					t.Errorf("room for %d: group %d has %+v", budget, i, g.Consumer)
				}
			}
		}
	})
}
