package logdirs

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// Affinities asks where topics may lie.
func Affinities(ctx context.Context, cluster *kgo.Client, topics []string) (map[string]affinity.Affinity, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	for _, topic := range topics {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeTopic, topic
		resource.ConfigNames = []string{topicconfig.Volumes, topicconfig.VolumeSelector}
		request.Resources = append(request.Resources, resource)
	}
	response, err := request.RequestWith(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("describe the topics' volume settings: %w", err)
	}
	affinities := make(map[string]affinity.Affinity, len(topics))
	for _, row := range response.Resources {
		values := make(map[string]string, len(row.Configs))
		for _, c := range row.Configs {
			if c.Value != nil {
				values[c.Name] = *c.Value
			}
		}
		affinities[row.ResourceName] = affinity.Of(values) // a topic that is gone has none, and does not move
	}
	return affinities, nil
}

// Spread chooses a volume for each partition: of those that its topic may lie on, without the one
// where it is, the one with the most free space. Large partitions choose first. The error says
// which partition has no place.
func (v *View) Spread(partitions []Partition, affinities map[string]affinity.Affinity) (map[Place]string, error) {
	members := make([]config.Volume, len(v.Volumes))
	for i := range v.Volumes {
		members[i] = v.Volumes[i].Volume
	}
	free := v.freeSpace()
	sorted := slices.SortedStableFunc(slices.Values(partitions), func(a, b Partition) int { return cmp.Compare(b.Size, a.Size) })
	destinations := make(map[Place]string, len(partitions))
	for _, p := range sorted {
		eligible, err := affinities[p.Topic].Eligible(members)
		if err != nil {
			return nil, fmt.Errorf("partition %s has nowhere to go: %w", p.Place, err)
		}
		location, best := v.location(p.Place), ""
		for _, name := range eligible {
			if name != location && v.Volume(name).Offline == nil && (best == "" || free[name] > free[best]) {
				best = name
			}
		}
		switch {
		case best == "":
			return nil, fmt.Errorf("partition %s has nowhere to go: its topic is restricted to %s; drain --to overrides that", p.Place, strings.Join(eligible, ", "))
		case free[best] < p.Size:
			return nil, fmt.Errorf("partition %s takes %s, and the volume with the most free space for it, %s, has %s left", p.Place, display.Bytes(p.Size), best, display.Bytes(max(free[best], 0)))
		}
		free[best] -= p.Size
		destinations[p.Place] = best
	}
	return destinations, nil
}

// Stuck is why the first partition that cannot arrive now does not, empty if there is none. Its
// leader tries again and again, and tells only its log.
func (v *View) Stuck(partitions []Partition) string {
	for _, p := range partitions {
		target := v.Volume(p.Target)
		switch needs := p.Size - p.Copied; {
		case target == nil:
		case target.Offline != nil:
			return fmt.Sprintf("partition %s waits: %s cannot be used now", p.Place, target.Name)
		case target.Free >= 0 && target.Free < needs:
			return fmt.Sprintf("partition %s waits: it needs %s more, and %s has %s left", p.Place, display.Bytes(needs), target.Name, display.Bytes(target.Free))
		}
	}
	return ""
}

// location is the volume on which a partition lies.
func (v *View) location(p Place) string {
	for i := range v.Volumes {
		if _, found := slices.BinarySearchFunc(v.Volumes[i].Partitions, p, func(a Partition, b Place) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Index, b.Index))
		}); found {
			return v.Volumes[i].Name
		}
	}
	return ""
}

// freeSpace is the space that each volume has for further partitions, once all pending moves have
// finished.
func (v *View) freeSpace() map[string]int64 {
	free := make(map[string]int64, len(v.Volumes))
	for i := range v.Volumes {
		if free[v.Volumes[i].Name] = v.Volumes[i].Free; v.Volumes[i].Free < 0 {
			free[v.Volumes[i].Name] = math.MaxInt64 / 2
		}
	}
	for i := range v.Volumes {
		for _, p := range v.Volumes[i].Partitions {
			if p.Target != "" {
				free[p.Target] -= max(p.Size-p.Copied, 0)
			}
		}
	}
	return free
}
