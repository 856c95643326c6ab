package streamsgroup

import (
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// layout is a topology with its indexes. It is immutable.
type layout struct {
	declared      *streams.Topology
	subtopologies []subtopology      // sorted by id; a task has the position as its number
	numbers       map[string]int32   // by id
	readers       map[string][]int32 // the subtopologies that consume a topic
	inputs        []string           // of all subtopologies, sorted
	topics        []string           // inputs and changelogs
	bytes         int
}

type subtopology struct {
	*streams.Subtopology
	inputs []string // sources and repartition sources, sorted
}

// newLayout needs a topology that has passed topology.Check.
func newLayout(t *streams.Topology) *layout {
	l := &layout{declared: t, numbers: map[string]int32{}, readers: map[string][]int32{}}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		inputs := sortedSet(slices.Concat(s.SourceTopics, namesOf(s.RepartitionSources)))
		l.subtopologies = append(l.subtopologies, subtopology{s, inputs})
		l.topics = append(append(l.topics, inputs...), namesOf(s.Changelogs)...)
		l.bytes += sizeOfSubtopology(s)
	}
	slices.SortFunc(l.subtopologies, func(a, b subtopology) int { return strings.Compare(a.ID, b.ID) })
	for i, s := range l.subtopologies {
		l.numbers[s.ID] = int32(i)
		for _, name := range s.inputs {
			l.readers[name] = append(l.readers[name], int32(i))
		}
	}
	l.inputs, l.topics = slices.Sorted(maps.Keys(l.readers)), sortedSet(l.topics)
	return l
}

// number returns -1 for an unknown subtopology.
func (l *layout) number(id string) int32 {
	if number, found := l.numbers[id]; found {
		return number
	}
	return -1
}

// owned returns the tasks that a heartbeat reports, or nil if it does not say.
func (l *layout) owned(h *streams.Heartbeat) grants {
	if h.Active == nil {
		return nil
	}
	all := grants{}
	add := func(list []streams.Tasks, epoch int32) {
		for _, tasks := range list {
			number := l.number(tasks.Subtopology)
			for _, partition := range tasks.Partitions {
				all = append(all, grant{task{number, partition}, epoch})
			}
		}
	}
	add(h.Active, 0)
	add(h.Standby, standby)
	add(h.Warmup, standby)
	return all.sorted()
}

// assignment returns grants as clients see them. Its lists are never nil.
func (l *layout) assignment(all grants) streams.Assignment {
	a := streams.Assignment{Active: []streams.Tasks{}, Standby: []streams.Tasks{}}
	for _, g := range all {
		if id := l.subtopologies[g.subtopology].ID; g.isActive() {
			a.Active = appendTask(a.Active, id, g.partition)
		} else {
			a.Standby = appendTask(a.Standby, id, g.partition)
		}
	}
	return a
}

func appendTask(list []streams.Tasks, id string, partition int32) []streams.Tasks {
	if len(list) == 0 || list[len(list)-1].Subtopology != id {
		list = append(list, streams.Tasks{Subtopology: id})
	}
	last := &list[len(list)-1]
	last.Partitions = append(last.Partitions, partition)
	return list
}

func namesOf(topics []streams.InternalTopic) []string {
	names := make([]string, len(topics))
	for i := range topics {
		names[i] = topics[i].Name
	}
	return names
}

// sortedSet works in place.
func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
