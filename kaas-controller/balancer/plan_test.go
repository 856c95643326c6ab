package balancer_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/balancer"
	"github.com/kaas-rs/kaas/kaas-controller/internal/testtier"
)

const all = 1 << 30 // no limit

func TestPlan(t *testing.T) {
	type move = balancer.Move
	for _, c := range []struct {
		name    string
		cluster balancer.Cluster
		want    []move
	}{
		{
			name:    "nobody to move to",
			cluster: balancer.Cluster{Leaving: []int32{1}, Topics: [][]int32{{1, 2, -1}}, Drain: all, Even: all},
		},
		{
			name:    "even",
			cluster: balancer.Cluster{Brokers: []int32{1, 2, 3}, Topics: [][]int32{{3, 1, 2}, {2, 1}}, Even: all},
		},
		{
			name:    "a new topic",
			cluster: balancer.Cluster{Brokers: []int32{1, 2, 3}, Topics: [][]int32{{-1, -1, -1}}},
			want: []move{
				{Partition: 0, From: -1, To: 1, Reason: balancer.Placed},
				{Partition: 1, From: -1, To: 2, Reason: balancer.Placed},
				{Partition: 2, From: -1, To: 3, Reason: balancer.Placed},
			},
		},
		{
			name:    "a dead broker",
			cluster: balancer.Cluster{Brokers: []int32{1, 2}, Topics: [][]int32{{1, 2, 3}, {2, 1, 3}}, Even: all},
			want: []move{
				{Topic: 0, Partition: 2, From: 3, To: 1, Reason: balancer.Placed},
				{Topic: 1, Partition: 2, From: 3, To: 2, Reason: balancer.Placed},
			},
		},
		{
			name: "a broker leaves in steps",
			cluster: balancer.Cluster{
				Brokers: []int32{1}, Leaving: []int32{2}, Topics: [][]int32{{2, 2, 2}}, Drain: 2,
			},
			want: []move{
				{Partition: 0, From: 2, To: 1, Reason: balancer.Drained},
				{Partition: 1, From: 2, To: 1, Reason: balancer.Drained},
			},
		},
		{
			name: "a broker that is away keeps what it has, and gets nothing",
			cluster: balancer.Cluster{
				Brokers: []int32{1, 2}, Unreachable: []int32{3}, Topics: [][]int32{{3, 1, -1}, {3, 3, 3}}, Drain: all, Even: all,
			},
			want: []move{{Partition: 2, From: -1, To: 2, Reason: balancer.Placed}},
		},
		{
			name:    "a new broker takes one partition at a time",
			cluster: balancer.Cluster{Brokers: []int32{1, 2}, Topics: [][]int32{{1, 1, 1, 1}}, Even: 1},
			want:    []move{{Partition: 3, From: 1, To: 2, Reason: balancer.Evened}},
		},
		{
			name:    "brokers are even, topics are not",
			cluster: balancer.Cluster{Brokers: []int32{1, 2}, Topics: [][]int32{{1, 1}, {2, 2}}, Even: all},
			want: []move{
				{Topic: 0, Partition: 1, From: 1, To: 2, Reason: balancer.Evened},
				{Topic: 1, Partition: 1, From: 2, To: 1, Reason: balancer.Evened},
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := balancer.Plan(c.cluster); !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v\nwant %+v", got, c.want)
			}
		})
	}
}

// TestRandomClusters lets brokers come, go and leave, and topics appear. After each of these, calls
// of Plan with small limits must converge on an even cluster.
func TestRandomClusters(t *testing.T) {
	testtier.Change(t)
	for seed := range uint64(500) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			c := balancer.Cluster{}
			for range 12 {
				disturb(r, &c)
				settle(t, r, &c)
			}
		})
	}
}

func disturb(r *rand.Rand, c *balancer.Cluster) {
	switch r.IntN(4) {
	case 0, 1:
		c.Topics = append(c.Topics, slices.Repeat([]int32{-1}, r.IntN(20)))
		for len(c.Topics) < 40 && r.IntN(3) > 0 {
			c.Topics = append(c.Topics, slices.Repeat([]int32{-1}, 1+r.IntN(3)))
		}
	case 2:
		c.Brokers = append(c.Brokers, r.Int32N(9))
	case 3:
		if len(c.Brokers) == 0 {
			return
		}
		i := r.IntN(len(c.Brokers))
		id := c.Brokers[i]
		c.Brokers = slices.DeleteFunc(slices.Clone(c.Brokers), func(b int32) bool { return b == id })
		if r.IntN(2) == 0 {
			c.Leaving = []int32{id}
		}
	}
}

// settle applies plans until there is nothing left to do.
func settle(t *testing.T, r *rand.Rand, c *balancer.Cluster) {
	t.Helper()
	c.Drain, c.Even = 1+r.IntN(9), 2+r.IntN(9)
	total := 0
	for _, owners := range c.Topics {
		total += len(owners)
	}
	for range 2*total + 10 {
		moves := balancer.Plan(*c)
		if again := balancer.Plan(*c); !reflect.DeepEqual(moves, again) {
			t.Fatalf("the same cluster gives %v, then %v", moves, again)
		}
		if len(moves) == 0 {
			checkSettled(t, *c)
			return
		}
		apply(t, c, moves)
	}
	t.Fatalf("no end after %d steps", 2*total+10)
}

// apply applies a plan, and checks the invariants of each single plan.
func apply(t *testing.T, c *balancer.Cluster, moves []balancer.Move) {
	t.Helper()
	drained, evened := 0, 0
	for _, m := range moves {
		from := c.Topics[m.Topic][m.Partition]
		if m.From != from || m.To == from || !slices.Contains(c.Brokers, m.To) {
			t.Fatalf("%+v moves a partition of broker %d", m, from)
		}
		want := balancer.Placed
		switch {
		case slices.Contains(c.Brokers, from):
			want = balancer.Evened
			evened++
		case slices.Contains(c.Leaving, from):
			want = balancer.Drained
			drained++
		}
		if m.Reason != want {
			t.Fatalf("%+v: want reason %s", m, want)
		}
	}
	if drained > c.Drain || evened > c.Even {
		t.Fatalf("%d drained, %d evened: the limits are %d and %d", drained, evened, c.Drain, c.Even)
	}
	for _, m := range moves {
		c.Topics[m.Topic][m.Partition] = m.To
	}
}

func checkSettled(t *testing.T, c balancer.Cluster) {
	t.Helper()
	if len(c.Brokers) == 0 {
		return
	}
	total := map[int32]int{}
	for topic, owners := range c.Topics {
		count := map[int32]int{}
		for p, id := range owners {
			if !slices.Contains(c.Brokers, id) {
				t.Fatalf("topic %d, partition %d belongs to %d, who is gone", topic, p, id)
			}
			count[id]++
			total[id]++
		}
		checkEven(t, c.Brokers, count, fmt.Sprint("topic ", topic))
	}
	checkEven(t, c.Brokers, total, "the cluster")
}

func checkEven(t *testing.T, brokers []int32, count map[int32]int, what string) {
	t.Helper()
	least, most := all, 0
	for _, id := range brokers {
		least, most = min(least, count[id]), max(most, count[id])
	}
	if most-least > 1 {
		t.Fatalf("%s is not even: %v", what, count)
	}
}

// TestFewMoves compares with the fewest moves that can make the brokers even.
func TestFewMoves(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 1))
		c := cluster(1+r.IntN(300), 1, 1+r.IntN(6))
		settle(t, r, &c)
		joined := r.IntN(3)
		for i := range joined {
			c.Brokers = append(c.Brokers, int32(100+i))
		}
		c.Even = all
		if got, want := len(balancer.Plan(c)), fewestMoves(c); got != want {
			t.Errorf("seed %d: %d moves for %d new brokers of %d, want %d", seed, got, joined, len(c.Brokers), want)
		}
	}
}

// fewestMoves counts the brokers' surplus and missing partitions. Each move fixes one of each.
func fewestMoves(c balancer.Cluster) int {
	total := map[int32]int{}
	for _, owners := range c.Topics {
		for _, id := range owners {
			total[id]++
		}
	}
	least := len(c.Topics) / len(c.Brokers)
	most := (len(c.Topics) + len(c.Brokers) - 1) / len(c.Brokers)
	excess, lack := 0, 0
	for _, id := range c.Brokers {
		excess, lack = excess+max(0, total[id]-most), lack+max(0, least-total[id])
	}
	return max(excess, lack)
}

// TestDeadBrokerMovesOnlyItsOwn: when a broker dies, the others keep their partitions, but for a
// few.
func TestDeadBrokerMovesOnlyItsOwn(t *testing.T) {
	c := cluster(1000, 10, 7)
	apply(t, &c, balancer.Plan(c))
	c.Brokers, c.Even = c.Brokers[1:], all
	evened := 0
	for _, m := range balancer.Plan(c) {
		if m.Reason == balancer.Evened {
			evened++
		}
	}
	if evened > 10 {
		t.Errorf("%d of 10,000 partitions moved only for evenness", evened)
	}
}

// cluster has topics that are not assigned yet.
func cluster(topics, partitions, brokers int) balancer.Cluster {
	c := balancer.Cluster{Topics: make([][]int32, topics)}
	for t := range c.Topics {
		c.Topics[t] = slices.Repeat([]int32{-1}, partitions)
	}
	for b := range brokers {
		c.Brokers = append(c.Brokers, int32(b))
	}
	return c
}

func BenchmarkPlan(b *testing.B) {
	for _, partitions := range []int{1, 10, 10_000} {
		settled := cluster(10_000/partitions, partitions, 7)
		for _, m := range balancer.Plan(settled) {
			settled.Topics[m.Topic][m.Partition] = m.To
		}
		dead, joined, empty := settled, settled, cluster(10_000/partitions, partitions, 7)
		dead.Brokers = settled.Brokers[1:]
		joined.Brokers, joined.Even = append(slices.Clone(settled.Brokers), 7), all
		for _, c := range []struct {
			name    string
			cluster balancer.Cluster
		}{{"settled", settled}, {"dead", dead}, {"joined", joined}, {"empty", empty}} {
			b.Run(fmt.Sprintf("%s/topics=%d", c.name, 10_000/partitions), func(b *testing.B) {
				for b.Loop() {
					balancer.Plan(c.cluster)
				}
			})
		}
	}
}
