package metastore

import (
	"cmp"
	"fmt"
	"maps"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// checks validate the topics of one request against a draft, and against each other.
type checks struct {
	store  *Store
	draft  *assignment.Draft
	before *totals // of the draft, before the request

	// These include the topics of the request.
	total   int           // partitions of all topics
	load    affinity.Load // the same by volume
	configs configTotal
	// These have only the changes of the request.
	folded   map[string]string // topic name by catalog.Fold of it; empty for a freed name
	byPrefix map[string]int    // partitions by the prefix of their declare.TopicLimit

	beforeByPrefix map[string]int // see partitionsBefore
}

func (s *Store) checksOf(draft *assignment.Draft) *checks {
	before := s.totalsOf(draft)
	return &checks{
		store: s, draft: draft, before: before,
		total: before.partitions, load: maps.Clone(before.load), configs: configTotal{store: s, bytes: before.configBytes},
		folded: map[string]string{}, byPrefix: map[string]int{}, beforeByPrefix: map[string]int{},
	}
}

// count adds the partitions and the name of a topic.
func (c *checks) count(t *assignment.Topic) {
	c.add(t.Name, len(t.Partitions))
	for i := range t.Partitions {
		c.load[t.Partitions[i].Location().Volume]++
	}
	c.folded[catalog.Fold(t.Name)] = t.Name
}

// discount reverses count.
func (c *checks) discount(t *assignment.Topic) {
	c.add(t.Name, -len(t.Partitions))
	for i := range t.Partitions {
		c.load[t.Partitions[i].Location().Volume]--
	}
	c.folded[catalog.Fold(t.Name)] = ""
}

// newTopic validates a new topic, and counts it if it is valid.
func (c *checks) newTopic(n NewTopic) error {
	if err := c.name(n.Name); err != nil {
		return err
	}
	if err := cmp.Or(c.partitions(n.Partitions), c.partitionLimit(n.Name, n.Partitions)); err != nil {
		return err
	}
	if _, err := c.store.options.Resolve(n.Config); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalidConfig, err)
	}
	if _, err := c.store.eligible(n.Config); err != nil {
		return err
	}
	if err := c.store.checkReserved(n.Name, nil, n.Config); err != nil {
		return err
	}
	if err := c.configs.grow(ConfigBytes(n.Config)); err != nil {
		return err
	}
	c.add(n.Name, int(n.Partitions))
	c.folded[catalog.Fold(n.Name)] = n.Name
	return nil
}

func (c *checks) name(name string) error {
	if err := catalog.ValidateName(name); err != nil {
		return err
	}
	other, changed := c.folded[catalog.Fold(name)]
	if !changed {
		other = c.before.holderOf(name)
	}
	switch other {
	case "":
		return nil
	case name:
		return fmt.Errorf("%w: %s", ErrTopicExists, name)
	default:
		return fmt.Errorf("%w: %s and %s", ErrCollision, name, other)
	}
}

// partitions validates the partition count of one topic.
func (c *checks) partitions(partitions int32) error {
	switch largest := c.store.options.MaxPartitions; {
	case partitions < 1:
		return fmt.Errorf("%w: %d", ErrInvalidPartitions, partitions)
	case partitions > largest:
		return fmt.Errorf("%w: %d is more than %d", ErrInvalidPartitions, partitions, largest)
	}
	return nil
}

// partitionLimit checks new partitions of a topic, together with the existing ones, against the
// partition limits.
func (c *checks) partitionLimit(topic string, more int32) error {
	if err := c.prefixLimit(topic, more); err != nil || c.store.options.CheckCapacity == nil {
		return err
	}
	if err := c.store.options.CheckCapacity(c.total + int(more)); err != nil {
		return fmt.Errorf("%w: %w", ErrPartitionLimit, err)
	}
	return nil
}
