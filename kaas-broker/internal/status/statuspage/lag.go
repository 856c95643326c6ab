package statuspage

// Lag is what `kaas groups describe` shows. It covers every partition of the topics that a group
// reads, and runs from the committed offset, or else from the log start, to the high watermark. A
// share group has lag only in the partitions that it has begun.

import (
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// noOffset is also Kafka's way to commit that there is none.
const noOffset = -1

type offsetRow struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Committed int64  `json:"committed"` // negative: there is none
	Reported  bool   `json:"reported"`  // false: the fields below are unknown
	End       int64  `json:"end"`
	Lag       int64  `json:"lag"`
	Missed    int64  `json:"missed"` // the part of the lag that was deleted
	// Members counts the members that the partition is assigned to. The others describe the first.
	Members int    `json:"members,omitempty"`
	Member  string `json:"member,omitempty"`
	Client  string `json:"client,omitempty"`
}

// offsetRow computes the lag in one partition. The end and the offset are read at different moments,
// so their difference may be negative.
func (s *snapshot) offsetRow(topic string, o Offset) offsetRow {
	row := offsetRow{Topic: topic, Partition: o.Partition, Committed: o.Offset}
	if p := partitionAt(s.partitions[topic], o.Partition); p != nil && p.Reported {
		next := o.Offset
		if next < 0 {
			next = p.Start
		}
		row.Reported, row.End, row.Lag, row.Missed = true, p.End, max(p.End-next, 0), max(p.Start-next, 0)
	}
	return row
}

// topics returns those that the group reads, sorted.
func (g *Group) topics() []string {
	topics := slices.AppendSeq(slices.Clone(g.Topics), maps.Keys(g.Offsets))
	for _, c := range g.Consumers {
		topics = slices.AppendSeq(topics, maps.Keys(c.Assignment))
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// readsWholeTopics reports whether the partitions without an offset count.
func (g *Group) readsWholeTopics() bool { return g.Type != group.Share.String() }

// offsetRows lists the partitions that count for a group's lag.
func (s *snapshot) offsetRows(g Group) (rows []offsetRow) {
	for _, topic := range g.topics() {
		offsets := map[int32]int64{}
		if g.readsWholeTopics() {
			for _, p := range s.partitions[topic] {
				offsets[p.Partition] = noOffset
			}
		}
		for _, o := range g.Offsets[topic] {
			offsets[o.Partition] = o.Offset
		}
		for _, partition := range slices.Sorted(maps.Keys(offsets)) {
			rows = append(rows, s.offsetRow(topic, Offset{partition, offsets[partition]}))
		}
	}
	return rows
}

// lagSum adds up offsetRows.
type lagSum struct {
	partitions, unreported int
	lag, missed            int64
}

// add adds a row, or subtracts it with a sign of -1.
func (sum *lagSum) add(row offsetRow, sign int) {
	sum.partitions += sign
	sum.lag += int64(sign) * row.Lag
	sum.missed += int64(sign) * row.Missed
	if !row.Reported {
		sum.unreported += sign
	}
}

// unreadLag is the lag in a topic of a group that has no offset there.
func (s *snapshot) unreadLag(topic string) (sum lagSum) {
	for _, p := range s.partitions[topic] {
		sum.add(s.offsetRow(topic, Offset{p.Partition, noOffset}), 1)
	}
	return sum
}

// lagOf is the sum of a group's offsetRows in some of its topics. It visits only the committed
// offsets, because many groups may each have a few in a topic with thousands of partitions.
func (s *snapshot) lagOf(g Group, topics []string) (sum lagSum) {
	whole := g.readsWholeTopics()
	for _, topic := range topics {
		if whole {
			unread := s.unread[topic]
			sum.partitions += unread.partitions
			sum.unreported += unread.unreported
			sum.lag += unread.lag
		}
		for _, o := range g.Offsets[topic] {
			sum.add(s.offsetRow(topic, o), 1)
			if whole && partitionAt(s.partitions[topic], o.Partition) != nil {
				sum.add(s.offsetRow(topic, Offset{o.Partition, noOffset}), -1)
			}
		}
	}
	return sum
}
