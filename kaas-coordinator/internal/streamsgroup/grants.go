package streamsgroup

import (
	"cmp"
	"encoding/json"
	"slices"
)

// task names its subtopology by its number in the layout, so that long ids do not enlarge records.
// The numbers are stable, because only an empty group changes its topology.
type task struct{ subtopology, partition int32 }

func (t task) compare(other task) int {
	return cmp.Or(cmp.Compare(t.subtopology, other.subtopology), cmp.Compare(t.partition, other.partition))
}

// grant is a task in a role.
type grant struct {
	task
	// epoch is standby, or the member epoch since which the task is active on its member. It is 0
	// for an active task of a target or a heartbeat.
	epoch int32
}

const standby = -1

func (g grant) isActive() bool { return g.epoch != standby }

// grants are sorted, have each task once, and are immutable once they are part of a member.
type grants []grant

// sorted sorts in place. Of a task in both roles, the active one stays.
func (g grants) sorted() grants {
	slices.SortFunc(g, func(a, b grant) int { return cmp.Or(a.compare(b.task), cmp.Compare(b.epoch, a.epoch)) })
	return slices.CompactFunc(g, func(a, b grant) bool { return a.task == b.task })
}

func (g grants) find(t task) (grant, bool) {
	if i, found := slices.BinarySearchFunc(g, t, grant.compare); found {
		return g[i], true
	}
	return grant{}, false
}

func (g grants) has(t task) bool {
	_, found := g.find(t)
	return found
}

// exceededBy reports whether a task is not among the grants, or is active in place of a standby.
func (g grants) exceededBy(other grant) bool {
	granted, found := g.find(other.task)
	return !found || (other.isActive() && !granted.isActive())
}

func (g grants) equalRoles(other grants) bool {
	return slices.EqualFunc(g, other, func(a, b grant) bool { return a.task == b.task && a.isActive() == b.isActive() })
}

// MarshalJSON writes a subtopology number, a partition and an epoch for each grant.
func (g grants) MarshalJSON() ([]byte, error) {
	rows := make([][3]int32, len(g))
	for i, one := range g {
		rows[i] = [3]int32{one.subtopology, one.partition, one.epoch}
	}
	return json.Marshal(rows)
}

// UnmarshalJSON implements json.Unmarshaler.
func (g *grants) UnmarshalJSON(text []byte) error {
	var rows [][3]int32
	if err := json.Unmarshal(text, &rows); err != nil {
		return err
	}
	all := make(grants, len(rows))
	for i, row := range rows {
		all[i] = grant{task{row[0], row[1]}, row[2]}
	}
	*g = all.sorted()
	return nil
}
