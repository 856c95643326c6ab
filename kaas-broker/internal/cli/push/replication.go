package push

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const minInSync = "min.insync.replicas"

func minInSyncReplicas(values map[string]string) int {
	n, _ := strconv.Atoi(values[minInSync])
	return n
}

func replicationFactor(t *kmsg.MetadataResponseTopic) (factor int) {
	for _, partition := range t.Partitions {
		factor = max(factor, len(partition.Replicas))
	}
	return factor
}

// planReplicas raises a new topic's replication from the target's defaults to what it asks for on
// kaas. A small kaas lists fewer replicas than that, so min.insync.replicas counts too.
func (p *Push) planReplicas(plan *plan, source, target map[string]string) {
	wanted := max(plan.sourceReplicas, minInSyncReplicas(source))
	if plan.present == 0 {
		plan.replicas = max(plan.replicas, min(wanted, plan.brokers))
		if inSync := min(minInSyncReplicas(source), plan.replicas); inSync > minInSyncReplicas(target) {
			plan.settings[minInSync] = strconv.Itoa(inSync)
		}
	}
	if plan.replicas < wanted {
		p.warnf("%s has replication factor %d on the target, and asks for %d on kaas: reassign its partitions there to add replicas",
			plan.topic.name, plan.replicas, wanted)
	}
}

// checkInSync fails while the target refuses writes with acks=all.
func checkInSync(t *kmsg.MetadataResponseTopic, values map[string]string) error {
	for _, partition := range t.Partitions {
		if needed := min(minInSyncReplicas(values), len(partition.Replicas)); len(partition.ISR) < needed {
			return refusef("partition %d has %d of the %d in-sync replicas that %s requires on the target: start its other brokers",
				partition.Partition, len(partition.ISR), needed, minInSync)
		}
	}
	return nil
}
