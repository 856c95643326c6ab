package model

import (
	"fmt"
	"slices"
)

func (c *checker) checkTopic(t *Topic, seen *TopicView) {
	if seen == nil {
		c.reportf(RuleState, "topic "+t.Name, "it is missing")
		return
	}
	if t.ID == "" && !c.usedIDs[seen.ID] {
		t.ID, c.usedIDs[seen.ID] = seen.ID, true
	}
	if t.ID != seen.ID {
		c.reportf(RuleState, "topic "+t.Name, "it has the id %s, want %q, where none means a new one", seen.ID, t.ID)
		return
	}
	if t.adopted && seen.Config[tiered] == "true" && seen.Config["retention.ms"] == "-1" {
		if !t.is(tiered) {
			t.Config[tiered], t.Config["cleanup.policy"] = "true", "delete"
		}
		t.Config["retention.ms"], t.Config["retention.bytes"] = "-1", "-1"
	}
	// A later segment has the later count.
	if t.adopted && (seen.Config[tiered] == "true" || len(seen.Partitions) <= t.uploadedPartitions) {
		c.grow(t, len(seen.Partitions))
	}
	if t.adopted && t.follows && seen.Config[tiered] == "true" { // the mirror has reset the retention
		t.Config[tiered] = "true"
	}
	if t.mayPause && seen.Config[cleanupPaused] == "true" {
		t.Config[cleanupPaused] = "true"
	}
	if t.returned && !t.adopted && !t.follows { // an adoption and a mirror change settings
		c.compare("description of "+t.Name, t.response, seen.Response)
	}
	t.adopted, t.mayPause, t.returned, t.response = false, false, false, seen.Response
	c.expect("config of "+t.Name, seen.Config, t.Config)
	c.expect("partitions of "+t.Name, len(seen.Partitions), len(t.Partitions))
	for i := range min(len(seen.Partitions), len(t.Partitions)) {
		p, got, name := t.Partitions[i], seen.Partitions[i], t.label(i)
		if !slices.Contains(p.volumes, got.Volume) {
			c.reportf(RuleState, "volume of "+name, "it is %s, want one of %v", got.Volume, p.volumes)
		}
		if p.leader != 0 {
			c.expect("leader of "+name, got.Leader, p.leader)
		}
		if p.wantReplicas == likeFirst {
			p.wantReplicas = seen.Partitions[0].Replicas
		}
		if p.wantReplicas != 0 {
			c.expect("replicas of "+name, got.Replicas, p.wantReplicas)
		}
		p.replicas, p.wantReplicas = got.Replicas, 0
		p.volumes, p.leader, p.evicted, p.localStart = []string{got.Volume}, 0, false, got.LocalStart
		c.checkBounds(name, p, got)
		c.checkRecords(name, p, got)
		c.checkPositions(name, p, got, i == 0)
	}
}

func (c *checker) checkBounds(name string, p *Partition, got *PartitionView) {
	if p.marked && got.End > p.end {
		p.end, p.newest = got.End, c.now
	}
	if p.trimmed && got.Start > p.start && got.Start <= p.end {
		p.start = got.Start
	}
	c.expect("end of "+name, got.End, p.end)
	c.expect("start of "+name, got.Start, p.start)
	p.marked, p.trimmed = false, false
}

func (c *checker) checkRecords(name string, p *Partition, got *PartitionView) {
	open, all := p.stable(), p.records
	p.records = slices.DeleteFunc(slices.Clone(all), func(r *record) bool {
		return c.isGone(fmt.Sprintf("record %d of %s", r.Offset, name), &r.expiry, slices.Contains(got.Uncommitted, r.Record))
	})
	// A transaction whose records were deleted still holds consumers back.
	if trimmed := len(c.Transactions)+len(c.Model.Source.Transactions) > 0 && got.Stable <= p.start; !trimmed {
		c.expect("stable offset of "+name, got.Stable, open)
	}
	var uncommitted, committed []Record
	for _, r := range p.records {
		c.compare(fmt.Sprintf("fields of record %d of %s", r.Offset, name), r.response, got.Fetched[r.Offset])
		r.response = got.Fetched[r.Offset]
		if uncommitted = append(uncommitted, r.Record); !r.aborted && r.Offset < got.Stable {
			committed = append(committed, r.Record)
		}
		deleted := func(later *record) bool {
			return later.Offset > r.Offset && later.Key == r.Key && !later.aborted && !slices.Contains(p.records, later)
		}
		kept := func(later *record) bool { return later.Offset > r.Offset && later.Key == r.Key && !later.aborted }
		if !r.aborted && slices.ContainsFunc(all, deleted) && !slices.ContainsFunc(p.records, kept) {
			c.reportf(RuleState, "key "+r.Key+" of "+name, "its older value at offset %d has outlived the newer one", r.Offset)
		}
	}
	c.expect("records of "+name, got.Uncommitted, uncommitted)
	c.expect("committed records of "+name, got.Committed, committed)
}

func (c *checker) checkPositions(name string, p *Partition, got *PartitionView, first bool) {
	for _, group := range sorted(p.positions) {
		at, subject := p.positions[group], "offset of "+group+" in "+name
		offset, present := got.Positions[group]
		if c.Groups[group].Share { // it skips deleted records when it notices them
			at.high = max(at.high, p.nextRecord(at.high))
		}
		if c.isGone(subject, &at.expiry, present) {
			delete(p.positions, group)
		} else if offset < at.low || offset > at.high {
			c.reportf(RuleState, subject, "it is %d, want from %d to %d", offset, at.low, at.high)
		} else if at.low == at.high {
			c.compare(subject, at.response, got.Offsets[group])
		}
		at.low, at.high, at.response = offset, offset, got.Offsets[group]
	}
	for _, group := range missing(setOf(got.Positions), setOf(p.positions)) {
		// A share group reads a partition that is added later from its first record.
		if g, offset := c.Groups[group], got.Positions[group]; g != nil && g.Share && !first && offset <= p.start {
			p.positions[group] = &position{low: offset, high: offset, implied: true}
		} else {
			c.refuseOthers("offset of ", []string{group + " in " + name})
		}
	}
}

// nextRecord is the offset of the first record from an offset on, or the end.
func (p *Partition) nextRecord(from int64) int64 {
	if i := slices.IndexFunc(p.records, func(r *record) bool { return r.Offset >= from }); i >= 0 {
		return p.records[i].Offset
	}
	return p.end
}
