package api

import (
	"github.com/twmb/franz-go/pkg/kerr"
)

// checkReplicas judges the replicas that a client wants for one partition, as Kafka does. The first
// one is whom the partition is assigned to.
func (h *Handlers) checkReplicas(replicas []int32) error {
	if len(replicas) == 0 {
		return refuse(kerr.InvalidReplicaAssignment, "a partition's manual assignment has no replica")
	}
	seen := map[int32]bool{}
	for _, node := range replicas {
		if _, lives := h.broker(node); !lives {
			return refuse(kerr.InvalidReplicaAssignment, "the manual assignment names broker %d, which is not there", node)
		}
		if seen[node] {
			return refuse(kerr.InvalidReplicaAssignment, "the manual assignment names broker %d more than once for one partition", node)
		}
		seen[node] = true
	}
	return nil
}
