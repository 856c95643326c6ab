package model

import (
	"slices"
	"time"
)

// damageTime is about how long the line takes, up to the repair.
const damageTime = 20 * time.Second

// damage corrupts a record, and repairs its partition: damage TOPIC PARTITION OFFSET [--commit=ID]
//
// With --commit, the record's producer tries to commit between the two. The repair must name what
// is lost, and no part of that transaction may become visible.
func (s *step) damage() error {
	t, p, err := s.partition(s.Args[0], s.Number(1))
	if err != nil {
		return errUnplayable
	}
	i := slices.IndexFunc(p.records, func(r *record) bool { return r.Offset == int64(s.Number(2)) })
	if i < 0 || p.records[i].optional || t.is(tiered) || t.follows {
		return errUnplayable // the volume may not have the record, or not its only copy
	}
	if retention := t.duration("retention.ms"); retention >= 0 && s.since(p.records[i].time)+damageTime >= retention {
		return errUnplayable // retention may delete the damage before it is found
	}
	if id := p.records[i].transaction; id != "" {
		if !s.Transactions[id].optional && !s.Has("commit") {
			s.prints(id)
		}
		s.settle(s.Cluster, id, false)
	}
	for _, other := range s.Transactions { // the repair cannot know whose record it was
		other.optional = true
	}
	p.records, p.marked = slices.Delete(p.records, i, i+1), true
	clear(s.drained)
	return unplayableIf(s.Has("commit") && s.Transactions[s.Value("commit")] != nil)
}
