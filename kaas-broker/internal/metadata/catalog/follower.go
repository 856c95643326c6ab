package catalog

import (
	"maps"
	"slices"
	"sync"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Follower makes a catalog show the live topics of the newest assignment. It is safe for concurrent
// use.
type Follower struct {
	catalog *Catalog
	resolve func(overrides map[string]string) (topicconfig.Effective, error)

	mutex   sync.Mutex
	applied *assignment.Assignment
}

// NewFollower returns one that has seen nothing. resolve computes what holds for a topic with these
// overrides; what it returns with an error is used, too: overrides that were valid once stay in
// force as far as they still are.
func NewFollower(c *Catalog, resolve func(overrides map[string]string) (topicconfig.Effective, error)) *Follower {
	return &Follower{catalog: c, resolve: resolve, applied: assignment.Empty()}
}

// Apply shows an assignment, unless a newer one is shown already. Topics of which only the leaders
// differ stay the same in the catalog.
func (f *Follower) Apply(a *assignment.Assignment) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if a.Compare(f.applied.Version) <= 0 {
		return
	}
	shown := f.catalog.Snapshot()
	var put, replaced []*Topic
	var removed []string
	for _, t := range a.NotLive() {
		if t.State != assignment.Making {
			continue
		}
		if topic, was := shown.Advertised().ByID(t.ID); was {
			replaced = append(replaced, topic)
		}
	}
	for before, after := range a.Changes(f.applied) {
		switch {
		case isLive(after):
			if before == nil || differ(before, after) {
				put = append(put, f.topic(after))
			}
		case isLive(before):
			removed = append(removed, before.Name) // a namesake in put replaces it nevertheless
		}
	}
	f.applied = a
	if len(put) > 0 || len(removed) > 0 || !slices.Equal(replaced, shown.replaced) {
		f.catalog.update(put, removed, replaced)
	}
}

// Refresh shows what holds for each topic now: the configuration below all topics has changed.
func (f *Follower) Refresh() {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	var changed []*Topic
	for _, topic := range f.catalog.Snapshot().Topics() {
		if effective, _ := f.resolve(topic.Overrides); effective != topic.Effective {
			next := topic.Clone()
			next.Effective = effective
			changed = append(changed, next)
		}
	}
	if len(changed) > 0 {
		f.catalog.Update(changed, nil)
	}
}

// Applied is the version that the catalog shows.
func (f *Follower) Applied() assignment.Version {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return f.applied.Version
}

// Assignment is the one that the catalog shows. It also has the topics that are not live.
func (f *Follower) Assignment() *assignment.Assignment {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return f.applied
}

// SoftDeleted returns the ids of the deleted topics that can still return.
func (f *Follower) SoftDeleted() map[uuid.UUID]bool {
	ids := map[uuid.UUID]bool{}
	for _, t := range f.Assignment().NotLive() {
		if t.State == assignment.SoftDeleted {
			ids[t.ID] = true
		}
	}
	return ids
}

func isLive(t *assignment.Topic) bool { return t != nil && t.State == assignment.Live }

// differ reports whether there is a difference beside the leaders.
func differ(before, now *assignment.Topic) bool {
	return before != now &&
		(before.State != now.State || !maps.Equal(before.Config, now.Config) || !slices.EqualFunc(before.Partitions, now.Partitions, sameLocation) ||
			before.ReplicationFactor != now.ReplicationFactor || !maps.EqualFunc(before.Replicas, now.Replicas, slices.Equal) ||
			before.Mirror != now.Mirror)
}

func sameLocation(a, b assignment.Partition) bool {
	return a.Location() == b.Location() && a.Target == b.Target
}

// homesOf returns nil for both where every partition lies as it was made, on the default volume.
func locationsOf(t *assignment.Topic) (locations []assignment.Location, targets map[int32]string) {
	for i := range t.Partitions {
		p := &t.Partitions[i]
		if location := p.Location(); locations == nil && location != (assignment.Location{Volume: assignment.DefaultVolume}) {
			locations = make([]assignment.Location, len(t.Partitions))
			for j := range i {
				locations[j] = t.Partitions[j].Location()
			}
		}
		if locations != nil {
			locations[i] = p.Location()
		}
		if p.Target != "" {
			if targets == nil {
				targets = map[int32]string{}
			}
			targets[int32(i)] = p.Target
		}
	}
	return locations, targets
}

func (f *Follower) topic(t *assignment.Topic) *Topic {
	effective, _ := f.resolve(t.Config)
	overrides := maps.Clone(t.Config)
	if overrides == nil {
		overrides = map[string]string{}
	}
	locations, targets := locationsOf(t)
	return &Topic{
		Name: t.Name, ID: t.ID, Partitions: int32(len(t.Partitions)), Locations: locations, Targets: targets,
		ReplicationFactor: t.ReplicationFactor, Replicas: t.Replicas,
		Overrides: overrides, Effective: effective, Internal: IsReadOnly(t.Name), Mirror: t.Mirror,
	}
}
