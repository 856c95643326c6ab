package consumergroup

import (
	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
)

// index is derived from the tables. It counts wherever it can, so that the order in which rows are
// restored or undone does not matter.
type index struct {
	grantees       groupstate.Counts[partition] // above 1 only if a classic leader assigned a partition twice
	revokingTopics groupstate.Counts[string]
	subscribed     groupstate.Counts[string] // topic names, of members and of matches
	regexes        groupstate.Counts[string]
	patterns       groupstate.Counts[string]
	assignors      groupstate.Counts[string]
	protocols      groupstate.Counts[string] // that classic members offer
	memberRacks    groupstate.Counts[string]
	classicMembers int
	instances      map[string]string    // member id by instance id
	topicNames     map[uuid.UUID]string // of Machine.topics
	partitions     int                  // of Machine.topics

	keyBytes int // of the group id, which each record repeats
	bytes    int // of all members and matches
}

func newIndex(groupID string) index {
	type names = groupstate.Counts[string]
	return index{
		grantees: groupstate.Counts[partition]{}, subscribed: names{}, regexes: names{}, patterns: names{},
		assignors: names{}, protocols: names{}, revokingTopics: names{}, memberRacks: names{},
		instances: map[string]string{}, topicNames: map[uuid.UUID]string{}, keyBytes: len(groupID),
	}
}

func (x *index) indexMember(id string, old, row *member) {
	before, after := old.orZero(), row.orZero()
	if before.profile != after.profile {
		x.countProfile(id, before.profile, -1)
		x.countProfile(id, after.profile, 1)
	}
	if before.progress != after.progress {
		x.countProgress(before.progress, -1)
		x.countProgress(after.progress, 1)
	}
}

func (x *index) countProfile(id string, p *profile, by int) {
	if p == nil {
		return
	}
	x.bytes += by * (recordsPerMember*(x.keyBytes+len(id)) + p.size())
	for _, name := range p.Topics {
		x.subscribed.Add(name, by)
	}
	if p.Regex != "" {
		x.regexes.Add(p.Regex, by)
		x.patterns.Add(p.pattern, by)
	}
	if p.Assignor != "" {
		x.assignors.Add(p.Assignor, by)
	}
	if p.RackID != nil {
		x.memberRacks.Add(*p.RackID, by)
	}
	if p.Classic != nil {
		x.classicMembers += by
		for _, protocol := range p.Classic.Protocols {
			x.protocols.Add(protocol.Name, by)
		}
	}
	switch {
	case p.InstanceID == nil:
	case by > 0:
		x.instances[*p.InstanceID] = id
	case x.instances[*p.InstanceID] == id:
		delete(x.instances, *p.InstanceID)
	}
}

func (x *index) countProgress(p *progress, by int) {
	if p == nil {
		return
	}
	for _, g := range p.Assigned {
		x.grantees.Add(g.partition, by)
	}
	for _, g := range p.Revoking {
		x.grantees.Add(g.partition, by)
	}
	for _, name := range p.RevokingTopics {
		x.revokingTopics.Add(name, by)
	}
}

func (x *index) indexTopic(name string, old, row *groupstate.Topic) {
	if old != nil {
		delete(x.topicNames, old.ID)
		x.partitions -= int(old.Partitions)
	}
	if row != nil {
		x.topicNames[row.ID] = name
		x.partitions += int(row.Partitions)
	}
}

func (x *index) indexMatch(pattern string, old, row *match) {
	x.countMatch(pattern, old, -1)
	x.countMatch(pattern, row, 1)
}

func (x *index) countMatch(pattern string, matched *match, by int) {
	if matched == nil {
		return
	}
	x.bytes += by * (x.keyBytes + len(pattern) + sizeOfNames(matched.Topics))
	for _, name := range matched.Topics {
		x.subscribed.Add(name, by)
	}
}
