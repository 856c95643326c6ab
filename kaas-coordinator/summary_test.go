package coordinator_test

import (
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

func TestSummariesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, prepared(t), coordinator.Options{Slots: 1}, "a")
		for _, id := range []string{"c", "a", "b"} {
			must(t, p.commit(id, commitOf("t", 0, 5)))
			must(t, p.commit(id, commitOf("t", 1, 6)))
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
