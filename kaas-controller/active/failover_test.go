package active_test

import (
	"maps"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

func TestAssignmentHasTheLoadsOfAFailedBrokerUntilTheTakeover(t *testing.T) {
	playFleet(t, "aaa", func(t *testing.T, f *fleet) {
		loads := func() map[active.Key]int64 {
			found := map[active.Key]int64{}
			eachRow(f.assignments.Current(), func(key active.Key, row assignment.Partition) {
				if row.Load != 0 {
					found[key] = row.Load
				}
			})
			return found
		}
		busy := f.createApplications()
		want := map[active.Key]int64{busy[0]: 100, busy[1]: 200}
		maps.Copy(f.weights, want)
		f.setWeight(300, f.nodes[1].Led[0].Key)
		f.run(2 * time.Second)
		takeovers := f.takeovers
		f.takeovers = 0
		f.kill(0)
		if f.run(5 * time.Second); !maps.Equal(loads(), want) {
			t.Errorf("during the failover: %v, want %v", loads(), want)
		}
		f.takeovers = takeovers
		if f.run(5 * time.Second); len(loads()) > 0 {
			t.Errorf("after the failover: %v", loads())
		}
	})
}
