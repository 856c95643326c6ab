// Package affinity says which volumes the partitions of a topic may lie on, and chooses among them.
//
// A topic names volumes, selects them by their labels, or leaves the choice to the cluster. That
// counts when a partition is made. Later it moves nothing, and what lies elsewhere is only counted.
package affinity

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Affinity is what a topic's configuration says of volumes. The zero value leaves the choice to the
// cluster: all but the reserved ones.
type Affinity struct {
	volumes []string          // by name
	labels  map[string]string // that a volume must have
}

// Keys are the topic configurations that make the affinity.
func Keys() []string { return []string{topicconfig.Volumes, topicconfig.VolumeSelector} }

// Of reads the affinity from the overrides of a topic, by Kafka's dotted names.
func Of(overrides map[string]string) Affinity {
	a := Affinity{volumes: list(overrides, topicconfig.Volumes)}
	for _, element := range list(overrides, topicconfig.VolumeSelector) {
		if a.labels == nil {
			a.labels = map[string]string{}
		}
		label, value, _ := strings.Cut(element, "=")
		a.labels[label] = value
	}
	return a
}

// list leaves out a value that is not valid, as everything that reads configurations does.
func list(overrides map[string]string, name string) []string {
	key, err := topicconfig.Lookup(name)
	if err != nil {
		return nil
	}
	value, err := key.Parse(overrides[name])
	if err != nil {
		return nil
	}
	return value.List()
}

// Allows reports whether the partitions of the topic may lie on a volume. One that takes no further
// partitions may keep those that it has.
func (a Affinity) Allows(v config.Volume) bool {
	if len(a.volumes) > 0 {
		return slices.Contains(a.volumes, v.Name)
	}
	for label, value := range a.labels {
		if has, labeled := v.Labels[label]; !labeled || has != value {
			return false
		}
	}
	return len(a.labels) > 0 || !v.Reserved
}

// Eligible names the volumes that new partitions can be made on, in the order of members. The error
// tells people why there are none, or which name is wrong.
func (a Affinity) Eligible(members []config.Volume) ([]string, error) {
	for _, name := range a.volumes {
		if !slices.ContainsFunc(members, func(v config.Volume) bool { return v.Name == name }) {
			return nil, fmt.Errorf("%s names %q, and the volumes are %s", topicconfig.Volumes, name, names(members))
		}
	}
	allowed := slices.DeleteFunc(slices.Clone(members), func(v config.Volume) bool { return !a.Allows(v) })
	var eligible []string
	for _, v := range allowed {
		if !v.Cordoned {
			eligible = append(eligible, v.Name)
		}
	}
	switch {
	case len(eligible) > 0:
		return eligible, nil
	case len(allowed) > 0:
		return nil, fmt.Errorf("the topic is restricted to %s, where no new partitions are placed (cordoned)", names(allowed))
	case len(a.labels) > 0:
		return nil, fmt.Errorf("no volume has all labels of %s, and the volumes are %s", topicconfig.VolumeSelector, labeled(members))
	default:
		return nil, fmt.Errorf("all volumes are reserved for topics that name them: set %s", topicconfig.Volumes)
	}
}

func names(members []config.Volume) string {
	var all []string
	for _, v := range members {
		all = append(all, v.Name)
	}
	return strings.Join(all, ", ")
}

// labeled names volumes with their labels.
func labeled(members []config.Volume) string {
	var all []string
	for _, v := range members {
		labels := []string{"no labels"}
		if len(v.Labels) > 0 {
			labels = labels[:0]
		}
		for _, label := range slices.Sorted(maps.Keys(v.Labels)) {
			labels = append(labels, label+"="+v.Labels[label])
		}
		all = append(all, v.Name+" ("+strings.Join(labels, ", ")+")")
	}
	return strings.Join(all, ", ")
}

// Outside counts the partitions of a topic that lie on a volume which its affinity does not allow.
func Outside(t *assignment.Topic, members []config.Volume) int {
	a, allowed := Of(t.Config), map[string]bool{}
	for _, v := range members {
		allowed[v.Name] = a.Allows(v)
	}
	count := 0
	for i := range t.Partitions {
		if !allowed[t.Partitions[i].Location().Volume] {
			count++
		}
	}
	return count
}
