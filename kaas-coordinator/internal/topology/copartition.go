package topology

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// topicsOf returns the names in a copartition group, sorted and distinct.
func topicsOf(s *streams.Subtopology, group streams.CopartitionGroup) []string {
	var names []string
	for _, i := range group.SourceTopics {
		names = append(names, s.SourceTopics[i])
	}
	for _, i := range group.RepartitionSources {
		names = append(names, s.RepartitionSources[i].Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// copartition gives a group's repartition topics one count: that of its sources, else that of its
// fixed topics, else the largest.
func (r *resolver) copartition(topics []string) *streams.Status {
	var sources, repartitioned, fixed []string
	var count int32
	for _, name := range topics {
		declared, isRepartition := r.declared[name]
		if !isRepartition {
			sources = append(sources, name)
			continue
		}
		repartitioned, count = append(repartitioned, name), max(count, r.partitions(name))
		if declared > 0 {
			fixed = append(fixed, name)
		}
	}
	deciding, reported := sources, sources
	if len(sources) == 0 {
		deciding, reported = fixed, repartitioned
	}
	for _, name := range deciding {
		if count = r.partitions(name); count != r.partitions(deciding[0]) {
			return r.unequalCounts(reported)
		}
	}
	for _, name := range fixed {
		if r.partitions(name) != count {
			return statusf(streams.IncorrectlyPartitionedTopics,
				"Number of partitions [%d] of repartition topic [%s] doesn't match number of partitions [%d] of the source topic.",
				r.partitions(name), name, count)
		}
	}
	if slices.ContainsFunc(repartitioned, func(name string) bool { return r.copartitioned[name] > 0 && r.copartitioned[name] != count }) {
		return r.unequalCounts(topics)
	}
	for _, name := range repartitioned {
		r.wanted[name], r.copartitioned[name] = count, count
	}
	return nil
}

func (r *resolver) unequalCounts(topics []string) *streams.Status {
	counts := make([]string, len(topics))
	for i, name := range topics {
		counts[i] = fmt.Sprintf("%s=%d", name, r.partitions(name))
	}
	return statusf(streams.IncorrectlyPartitionedTopics, "Following topics do not have the same number of partitions: [{%s}]", strings.Join(counts, ", "))
}
