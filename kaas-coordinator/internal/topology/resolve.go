package topology

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// MaxTasks is the largest number of tasks in a topology.
const MaxTasks = 100_000

// Plan is what a topology needs, given the topics that exist.
type Plan struct {
	// Status says why the group is not ready, and is nil if it is.
	Status *streams.Status
	// Missing are the internal topics to create, with their partition counts, sorted by name.
	Missing []streams.InternalTopic
	// Tasks has the number of tasks by subtopology ID, if the group is ready.
	Tasks map[string]int32
}

// resolver holds partition counts by topic name.
type resolver struct {
	subtopologies []*streams.Subtopology
	existing      func(topic string) int32
	declared      map[string]int32 // every repartition source; 0 unless the application fixed its count
	wanted        map[string]int32 // internal topics, as far as they are decided
	copartitioned map[string]int32 // repartition topics whose count a copartition group has decided
}

// Resolve plans a topology that has passed Check. partitions returns a topic's partition count, or
// 0 if it does not exist. Resolve fails if a count cannot be derived, or with more than MaxTasks
// tasks.
func Resolve(t *streams.Topology, partitions func(topic string) int32) (Plan, error) {
	r := &resolver{
		subtopologies: ordered(t), existing: partitions,
		declared: map[string]int32{}, wanted: map[string]int32{}, copartitioned: map[string]int32{},
	}
	if missing := r.missingSources(); len(missing) > 0 {
		return Plan{Status: statusf(streams.MissingSourceTopics, "Source topics %s are missing.", summarize(missing))}, nil
	}
	if err := r.sizeRepartitionTopics(); err != nil {
		return Plan{}, err
	}
	for _, s := range r.subtopologies {
		for _, group := range s.CopartitionGroups {
			if status := r.copartition(topicsOf(s, group)); status != nil {
				return Plan{Status: status}, nil
			}
		}
	}
	tasks, err := r.countTasks()
	if err != nil {
		return Plan{}, err
	}
	if missing, status := r.compareInternalTopics(); status != nil {
		return Plan{Status: status, Missing: missing}, nil
	}
	return Plan{Tasks: tasks}, nil
}

func (r *resolver) missingSources() []string {
	var missing []string
	for _, s := range r.subtopologies {
		for _, name := range s.SourceTopics {
			if r.existing(name) == 0 {
				missing = append(missing, name)
			}
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}

// partitions is the count that a topic has, or will be created with.
func (r *resolver) partitions(topic string) int32 { return cmp.Or(r.existing(topic), r.wanted[topic]) }

// largestInput takes the counts of repartition sources from repartitioned.
func (r *resolver) largestInput(s *streams.Subtopology, repartitioned func(topic string) int32) (count int32) {
	for _, name := range s.SourceTopics {
		count = max(count, r.existing(name))
	}
	for _, topic := range s.RepartitionSources {
		count = max(count, repartitioned(topic.Name))
	}
	return count
}

// countTasks also gives each changelog one partition for each task.
func (r *resolver) countTasks() (map[string]int32, error) {
	tasks, total := make(map[string]int32, len(r.subtopologies)), int64(0)
	for _, s := range r.subtopologies {
		count := r.largestInput(s, r.partitions)
		if count == 0 {
			return nil, invalidf("No source topics found for subtopology %s", s.ID)
		}
		tasks[s.ID] = count
		total += int64(count)
		for _, topic := range s.Changelogs {
			r.wanted[topic.Name] = count
		}
	}
	if total > MaxTasks {
		return nil, invalidf("The topology has %d tasks, more than the limit of %d.", total, MaxTasks)
	}
	return tasks, nil
}

func (r *resolver) compareInternalTopics() (missing []streams.InternalTopic, _ *streams.Status) {
	absent := map[string]streams.InternalTopic{}
	for _, s := range r.subtopologies {
		for _, topic := range slices.Concat(s.RepartitionSources, s.Changelogs) {
			topic.Partitions = cmp.Or(r.declared[topic.Name], r.wanted[topic.Name])
			if found := r.existing(topic.Name); found == 0 {
				absent[topic.Name] = topic
			} else if found != topic.Partitions {
				return nil, statusf(streams.IncorrectlyPartitionedTopics,
					"Existing topic %s has different number of partitions: expected %d, found %d", topic.Name, topic.Partitions, found)
			}
		}
	}
	if len(absent) == 0 {
		return nil, nil
	}
	names := slices.Sorted(maps.Keys(absent))
	for _, name := range names {
		missing = append(missing, absent[name])
	}
	return missing, statusf(streams.MissingInternalTopics, "Internal topics are missing: %s", summarize(names))
}
