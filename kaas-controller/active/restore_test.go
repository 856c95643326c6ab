package active_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
)

// strays counts the partitions that have another leader than before.
func (f *fleet) strays(before map[active.Key]leadership) (count int) {
	for key, now := range f.leaders {
		if now.node != before[key].node {
			count++
		}
	}
	return count
}

func TestRestartedBrokersGetTheirPartitionsBack(t *testing.T) {
	testtier.Change(t)
	clusters := []struct {
		racks              string
		topics, partitions int
	}{{"abc", 1, 12}, {"abc", 7, 5}, {"abc", 100, 1}, {"abc", 12, 13}, {"aaaaa", 9, 7}, {"abcabc", 5, 8}}
	restarts := map[string]struct {
		crash, failover bool
		pause           time.Duration // from one broker's return until the next one stops
	}{
		"slowly":                    {pause: 20 * time.Second},
		"before the rebalancing":    {pause: time.Second},
		"during the rebalancing":    {pause: 6 * time.Second},
		"with controller failovers": {pause: time.Second, failover: true},
		"by crashes":                {pause: time.Second, crash: true},
	}
	for name, restart := range restarts {
		for _, c := range clusters {
			t.Run(fmt.Sprint(name, c), func(t *testing.T) {
				playFleet(t, c.racks, func(t *testing.T, f *fleet) {
					f.create(c.topics, c.partitions, "")
					before := maps.Clone(f.leaders)
					for id := range int32(len(c.racks)) {
						if !restart.crash {
							f.nodes[id].Draining = true
							f.run(15 * time.Second)
						}
						f.kill(id)
						if restart.failover {
							f.failOver()
						}
						f.run(15 * time.Second)
						f.start(id, c.racks[id:id+1]).incarnation = 1
						f.run(restart.pause)
					}
					f.run(30 * time.Second)
					// A new controller does not wait for a broker whose partitions are in its rack. To balance
					// each topic across the racks, it also exchanges partitions that have no former broker.
					exchanged := 0
					if restart.failover && c.racks == "abcabc" {
						exchanged = 2
					}
					if strays := f.strays(before); strays > exchanged {
						t.Errorf("%d of %d partitions have another leader", strays, len(before))
					}
					f.expectNoMoves(10 * time.Second)
				})
			})
		}
	}
}

func TestPartitionReturnsAfterTwoMoves(t *testing.T) {
	playFleet(t, "abc", func(t *testing.T, f *fleet) {
		key := f.create(1, 12, "")
		before := maps.Clone(f.leaders)
		f.kill(0)
		f.run(2 * time.Second)
		f.kill(1)
		f.expectAfter(10*time.Second, 12)
		f.start(0, "a").incarnation = 1
		f.start(1, "b").incarnation = 1
		f.expectAfter(10*time.Second, 4, 4, 4)
		if strays := f.strays(before); strays > 0 {
			t.Errorf("%d partitions have another leader", strays)
		}
		f.expectReason(key, "broker 0 has returned")
	})
}

// Otherwise a broker that is gone for good would keep its partitions from returning to their new one.
func TestFormerBrokerIsForgotten(t *testing.T) {
	playFleet(t, "abcd", func(t *testing.T, f *fleet) {
		f.create(1, 24, "")
		f.kill(3)
		f.run(11 * time.Minute)
		before := maps.Clone(f.leaders)
		f.kill(0)
		f.run(10 * time.Second)
		f.start(0, "a").incarnation = 1
		f.expectAfter(10*time.Second, 8, 8, 8)
		if strays := f.strays(before); strays > 0 {
			t.Errorf("%d partitions have another leader", strays)
		}
	})
}

// The partitions of such a volume are balanced over all brokers, so none of those has lost one.
func TestRebalancingEndsOnAVolumeThatNoBrokerCanUse(t *testing.T) {
	playFleet(t, "aa", func(t *testing.T, f *fleet) {
		f.create(1, 12, "bulk")
		f.start(2, "a")
		f.expectAfter(10*time.Second, 4, 4, 4)
		before := f.assignments.Current()
		f.run(10 * time.Second)
		eachRow(f.assignments.Current(), func(key active.Key, row assignment.Partition) {
			if row != rows(before)[key] || row.Moved != nil && row.Moved.Former != nil {
				t.Errorf("%v still moves: %+v", key, row.Moved)
			}
		})
	})
}
