package assignment

import (
	"maps"
	"slices"

	"github.com/google/uuid"
)

// Draft is an assignment that is being changed. It belongs to one edit and must not outlive it.
type Draft struct {
	base    *Assignment
	topics  map[uuid.UUID]*Topic // changes against base; nil for a removed topic
	names   map[string]*Topic    // changes against base, by name; nil for a freed name
	brokers []Broker             // nil: those of base
	slots   []Partition          // nil: those of base
	policy  Version              // that of base, or a later one
}

func (a *Assignment) draft() *Draft {
	return &Draft{base: a, topics: map[uuid.UUID]*Topic{}, names: map[string]*Topic{}, policy: a.Policy}
}

// branch returns a copy of the draft that can be changed without affecting d.
func (d *Draft) branch() *Draft {
	branch := *d
	branch.topics = maps.Clone(d.topics)
	branch.names = maps.Clone(d.names)
	return &branch
}

// Topic finds a topic by its id. Change a Clone, and Put it.
func (d *Draft) Topic(id uuid.UUID) (*Topic, bool) {
	if t, changed := d.topics[id]; changed {
		return t, t != nil
	}
	return d.base.Topic(id)
}

// Named finds the topic that holds a name.
func (d *Draft) Named(name string) (*Topic, bool) {
	if t, changed := d.names[name]; changed {
		return t, t != nil
	}
	return d.base.Named(name)
}

// Topics are all topics in order of their names, in a slice that the caller may change.
func (d *Draft) Topics() []*Topic { return slices.Clone(d.Result().Topics()) }

// Put adds a topic, or replaces the one with its id.
func (d *Draft) Put(t *Topic) {
	d.releaseName(t.ID)
	d.topics[t.ID] = t
	if t.HoldsName() {
		d.names[t.Name] = t
	}
}

// Remove drops a topic's entry permanently.
func (d *Draft) Remove(id uuid.UUID) {
	d.releaseName(id)
	d.topics[id] = nil
}

func (d *Draft) releaseName(id uuid.UUID) {
	old, found := d.Topic(id)
	if !found || !old.HoldsName() {
		return
	}
	if holder, _ := d.Named(old.Name); holder == old {
		d.names[old.Name] = nil
	}
}

// Brokers are the brokers in order of their ids. Change a clone, and SetBrokers it.
func (d *Draft) Brokers() []Broker {
	if d.brokers != nil {
		return d.brokers
	}
	return d.base.Brokers
}

// SetBrokers replaces all brokers; they must be in order of their ids.
func (d *Draft) SetBrokers(brokers []Broker) { d.brokers = slices.Clip(brokers) }

// Slots are the coordinator's slots by number. Change a clone, and SetSlots it.
func (d *Draft) Slots() []Partition {
	if d.slots != nil {
		return d.slots
	}
	return d.base.Slots
}

// SetSlots replaces all slots.
func (d *Draft) SetSlots(slots []Partition) { d.slots = slices.Clip(slots) }

// SetPolicy names the newest policy.
func (d *Draft) SetPolicy(v Version) { d.policy = v }

func (d *Draft) changed() bool {
	return len(d.topics) > 0 || d.brokers != nil || d.slots != nil || d.policy != d.base.Policy
}

// Result returns the assignment with the changes so far, as the next generation. Without a change it
// is the assignment that the draft began with.
func (d *Draft) Result() *Assignment {
	if !d.changed() {
		return d.base
	}
	next := *d.base
	next.Generation++
	next.Brokers = d.Brokers()
	next.Slots = d.Slots()
	next.Policy = d.policy
	next.topics = d.base.topics.with(d.topics)
	return &next
}
