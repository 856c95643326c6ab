package metastore

import (
	"context"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// ReplicaList is the brokers that an administrator has named for a partition.
type ReplicaList struct {
	Topic     uuid.UUID
	Partition int32
	Replicas  []int32
}

// SetReplicas records the lists of a reassignment, so that they read back. It moves no leader, and
// skips topics that are gone. Errors are those of the assignment store.
//
// All lists change in one write of the assignment.
func (s *Store) SetReplicas(ctx context.Context, lists []ReplicaList) error {
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		changed := map[uuid.UUID]*assignment.Topic{}
		for _, list := range lists {
			row, found := draft.Topic(list.Topic)
			if !found || row.State != assignment.Live {
				continue
			}
			if changed[row.ID] == nil {
				changed[row.ID] = row.Clone()
			}
			setReplicas(changed[row.ID], list.Partition, list.Replicas)
		}
		for _, row := range changed {
			draft.Put(row)
		}
		return nil
	})
	return err
}

// assign gives a new partition to the first of its replicas. In a cluster it is pinned there, or the
// balancer would move it within seconds.
func (s *Store) assign(row *assignment.Topic, partition int32, replicas []int32) {
	p := &row.Partitions[partition]
	p.Assigned, p.Pinned = replicas[0], s.options.Place != nil
	setReplicas(row, partition, replicas)
}

// inheritReplicas gives new partitions as many replicas as partition 0 has, as Kafka does. A list
// chooses no leader.
func inheritReplicas(row *assignment.Topic, from int32) {
	if first := row.Replicas[0]; len(first) > 0 {
		for partition := from; int(partition) < len(row.Partitions); partition++ {
			setReplicas(row, partition, first)
		}
	}
}

func setReplicas(row *assignment.Topic, partition int32, replicas []int32) {
	if row.Replicas == nil {
		row.Replicas = map[int32][]int32{}
	}
	row.Replicas[partition] = replicas
}
