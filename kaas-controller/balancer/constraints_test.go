package balancer_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/balancer"
)

func TestConstraints(t *testing.T) {
	type (
		cluster   = balancer.Cluster
		partition = balancer.Partition
		move      = balancer.Move
	)
	one, two, three := new(int32(1)), new(int32(2)), new(int32(3))
	both := []int32{1, 2}
	for name, c := range map[string]struct {
		cluster    cluster
		partitions []partition // of the first topic
		want       []move
	}{
		"pinned partitions move to their broker, and count for none": {
			cluster{Brokers: both, Topics: [][]int32{{1, 2, 2, 1, 2}}, Even: all},
			[]partition{{Pin: two}, {Pin: two}, {Pin: two}},
			[]move{{From: 1, To: 2, Reason: balancer.Pinned}},
		},
		"a broker that is not eligible loses the partition at once": {
			cluster{Brokers: both, Topics: [][]int32{{1}}},
			[]partition{{Eligible: []int32{2}}},
			[]move{{From: 1, To: 2, Reason: balancer.Placed}},
		},
		"a leaving broker keeps what only it can lead": {
			cluster{Brokers: both, Leaving: []int32{3}, Topics: [][]int32{{3}}, Drain: all},
			[]partition{{Eligible: []int32{3}}},
			nil,
		},
		"the leader keeps a partition whose next broker is gone": {
			cluster{Brokers: both, Topics: [][]int32{{3, 2}}},
			[]partition{{Leader: two}},
			[]move{{From: 3, To: 2, Reason: balancer.Kept}},
		},
		"a move for load is not undone": {
			cluster{Brokers: both, Topics: [][]int32{{2, 2}}, Even: all},
			[]partition{{CountsFor: one}},
			nil,
		},
		"a partition does not count for a broker that is gone": {
			cluster{Brokers: both, Topics: [][]int32{{2}}},
			[]partition{{CountsFor: three}},
			[]move{{From: 2, To: 2, Reason: balancer.Kept}},
		},
		"separate topics use the limit first": {
			cluster{Brokers: both, Leaving: []int32{3}, Topics: [][]int32{{3}, {3}}, Separate: 1, Drain: 1},
			nil,
			[]move{{From: 3, To: 1, Reason: balancer.Drained}},
		},
		"separate topics make up for no other": {
			cluster{Brokers: both, Topics: [][]int32{{1}, {1}}, Separate: 1, Even: all}, nil, nil,
		},
		"others are balanced around a suspect": {
			cluster{Brokers: []int32{1, 2, 3}, Suspects: []int32{3}, Topics: [][]int32{{1, 1, 3, 3, 3}}, Even: all},
			nil,
			[]move{{Partition: 1, From: 1, To: 2, Reason: balancer.Evened}},
		},
		"suspects get what no other broker can lead, and are not evened": {
			cluster{Brokers: both, Suspects: both, Topics: [][]int32{{1, 1, 1, -1}}, Even: all},
			nil,
			[]move{{Partition: 3, From: -1, To: 2, Reason: balancer.Placed}},
		},
		"load": {
			cluster{Brokers: both, Topics: [][]int32{{1, 1, 2, 2}}, Loads: map[int32]float64{1: 10}},
			[]partition{{Weight: 5}, {Weight: 5, Sheddable: true}},
			[]move{{Partition: 1, From: 1, To: 2, Reason: balancer.Overloaded}},
		},
	} {
		c.cluster.Partitions = [][]partition{c.partitions}
		if got := balancer.Plan(c.cluster); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestSecondPlanMovesNothing(t *testing.T) {
	for seed := range uint64(2000) {
		c := constrainedCluster(rand.New(rand.NewPCG(seed, 2)))
		// The second plan may only move for load, and the third has no loads.
		for round := range 3 {
			moves := balancer.Plan(c)
			for _, m := range moves {
				if round == 2 || round == 1 && m.Reason != balancer.Overloaded {
					t.Fatalf("seed %d: plan %d has %+v", seed, round+1, m)
				}
				record(&c, m)
			}
			if err := checkConstraints(c); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			if round == 1 {
				c.Loads = nil
			}
		}
	}
}

// constrainedCluster has the brokers 0 to 4, 5 is leaving, 6 is unreachable and 7 is gone.
func constrainedCluster(r *rand.Rand) balancer.Cluster {
	c := balancer.Cluster{
		Brokers: []int32{4, 3, 2, 1, 0}, Leaving: []int32{5}, Unreachable: []int32{6}, Suspects: []int32{r.Int32N(10)},
		Drain: all, Even: all, Separate: r.IntN(2), Loads: map[int32]float64{r.Int32N(5): 100},
	}
	volumes := [][]int32{nil, nil, {3, 1}, {0, 1, 2}, {5}}
	sometimes := func(below int32) *int32 {
		if r.IntN(6) > 0 {
			return nil
		}
		return new(r.Int32N(below))
	}
	for range 1 + r.IntN(8) {
		owners := make([]int32, r.IntN(20))
		partitions := make([]balancer.Partition, len(owners))
		for p := range owners {
			owners[p] = r.Int32N(9) - 1
			partitions[p] = balancer.Partition{
				Eligible: volumes[r.IntN(len(volumes))], Pin: sometimes(7), Leader: sometimes(8), CountsFor: sometimes(8), Former: sometimes(8),
				Weight: 10 * r.Float64(), Sheddable: r.IntN(2) == 0,
			}
		}
		c.Topics, c.Partitions = append(c.Topics, owners), append(c.Partitions, partitions)
	}
	return c
}

// record applies a move as a controller does.
func record(c *balancer.Cluster, m balancer.Move) {
	p := &c.Partitions[m.Topic][m.Partition]
	if m.Reason != balancer.Overloaded {
		p.CountsFor = nil
	} else if p.CountsFor == nil {
		p.CountsFor = &m.From
	}
	p.Former = nil
	c.Topics[m.Topic][m.Partition] = m.To
}

func checkConstraints(c balancer.Cluster) error {
	for t, owners := range c.Topics {
		for i, owner := range owners {
			p := c.Partitions[t][i]
			allowed := slices.Concat(p.Eligible, c.Unreachable)
			if p.Pin != nil {
				allowed = []int32{*p.Pin}
			} else if p.Eligible == nil {
				allowed = slices.Concat(c.Brokers, c.Unreachable)
			}
			if !slices.Contains(allowed, owner) {
				return fmt.Errorf("partition %d of topic %d is with broker %d, not one of %v", i, t, owner, allowed)
			}
		}
	}
	return nil
}
