package controller_test

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-controller/balancer"
)

// Broker 3 is gone, and was the leader of the last partition of the only topic.
func Example() {
	cluster := balancer.Cluster{Brokers: []int32{1, 2}, Topics: [][]int32{{1, 2, 1, 3}}}
	for _, move := range balancer.Plan(cluster) {
		fmt.Println("partition", move.Partition, "goes to broker", move.To)
	}
	// Output: partition 3 goes to broker 2
}
