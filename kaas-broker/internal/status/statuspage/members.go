package statuspage

import (
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// consumersOf lists the members of a group that is not classic for a Part. d may be nil.
func consumersOf(d *consumer.Description) []Consumer {
	if d == nil {
		return nil
	}
	consumers := make([]Consumer, len(d.Members))
	for i := range d.Members {
		m := &d.Members[i]
		c := consumerOf(m)
		c.Assignment = partitionsByTopic(m.Assignment)
		c.Reconciling = m.Epoch != d.AssignmentEpoch || !maps.EqualFunc(c.Assignment, partitionsByTopic(m.Target), slices.Equal)
		consumers[i] = c
	}
	return consumers
}

// classicConsumersOf lists the members of a classic group. Its leader writes the assignments, which
// may name any topic, in any order and more than once.
func classicConsumersOf(g *coordinator.GroupSummary, topicExists func(string) bool) []Consumer {
	consumers := make([]Consumer, len(g.ClassicMembers))
	for i := range g.ClassicMembers {
		c := consumerOf(&g.ClassicMembers[i])
		c.Assignment, c.Reconciling = map[string][]int32{}, g.State != group.Stable
		for _, t := range g.ClassicMembers[i].Assignment {
			if topicExists(t.Topic) {
				c.Assignment[t.Topic] = append(c.Assignment[t.Topic], t.Partitions...)
			}
		}
		for topic, partitions := range c.Assignment {
			slices.Sort(partitions)
			c.Assignment[topic] = slices.Compact(partitions)
		}
		consumers[i] = c
	}
	return consumers
}

func consumerOf(m *consumer.MemberDescription) Consumer {
	c := Consumer{ID: displayName(m.MemberID), Client: displayName(m.ClientID), Epoch: m.Epoch}
	if m.InstanceID != nil {
		c.Instance = displayName(*m.InstanceID)
	}
	return c
}

func partitionsByTopic(topics []consumer.TopicPartitions) map[string][]int32 {
	partitions := make(map[string][]int32, len(topics))
	for _, t := range topics {
		partitions[t.Topic] = t.Partitions
	}
	return partitions
}

type memberRow struct {
	ID          string `json:"id"`
	Instance    string `json:"instance"`
	Client      string `json:"client"`
	Epoch       int32  `json:"epoch"`
	Reconciling bool   `json:"reconciling"`
	Partitions  int    `json:"partitions"`
	Assignment  string `json:"assignment"` // shortened if it is long
	Lag         int64  `json:"lag"`
	Partial     bool   `json:"partial"` // the lag of some partitions is unknown
	Tasks       Tasks  `json:"tasks,omitzero"`
}

type topicPartition struct {
	topic     string
	partition int32
}

// assignedOffsetRows lists a group's offsets, each with the member that reads the partition.
func (s *snapshot) assignedOffsetRows(g Group) []offsetRow {
	rows, byPartition := s.offsetRows(g), map[topicPartition]*offsetRow{}
	for i, row := range rows {
		byPartition[topicPartition{row.Topic, row.Partition}] = &rows[i]
	}
	for _, c := range slices.Backward(g.Consumers) {
		for topic, partitions := range c.Assignment {
			for _, partition := range partitions {
				if row := byPartition[topicPartition{topic, partition}]; row != nil {
					row.Members, row.Member, row.Client = row.Members+1, c.ID, c.Client
				}
			}
		}
	}
	return rows
}

// memberRows divides a group's lag among its members. A shared partition counts for each of them.
func (s *snapshot) memberRows(g Group) []memberRow {
	rows, owners := make([]memberRow, len(g.Consumers)), map[topicPartition][]*memberRow{}
	for i, c := range g.Consumers {
		rows[i] = memberRow{
			ID: c.ID, Instance: c.Instance, Client: c.Client, Epoch: c.Epoch, Reconciling: c.Reconciling, Tasks: c.Tasks,
			Assignment: displayName(display.PartitionSet(c.Assignment).String()),
		}
		for topic, partitions := range c.Assignment {
			rows[i].Partitions += len(partitions)
			for _, partition := range partitions {
				at := topicPartition{topic, partition}
				owners[at] = append(owners[at], &rows[i])
			}
		}
	}
	for _, o := range s.offsetRows(g) {
		for _, owner := range owners[topicPartition{o.Topic, o.Partition}] {
			owner.Lag += o.Lag
			owner.Partial = owner.Partial || !o.Reported
		}
	}
	return rows
}
