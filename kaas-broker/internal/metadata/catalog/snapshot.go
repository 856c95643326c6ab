package catalog

import (
	"cmp"
	"iter"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/persistent"
)

// Snapshot is the state of the catalog at one moment. It never changes. The zero value has no
// topics.
type Snapshot struct {
	byName   persistent.Map[string, *Topic]
	byID     persistent.Map[uuid.UUID, *Topic]
	byFolded persistent.Map[string, *Topic] // by Fold of the name
	sorted   []*Topic
	counts   Counts
	// replaced are out of service while a restored topic takes their names.
	replaced   []*Topic
	advertised *Snapshot // nil without those
}

// Counts say how many topics have a rare property, so that most callers need not search for one.
type Counts struct {
	Mirrored      int
	Tiered        int
	CleanupPaused int

	partitions int
}

func (c *Counts) add(t *Topic, sign int) {
	c.partitions += sign * int(t.Partitions)
	if t.Mirror.Name != "" {
		c.Mirrored += sign
	}
	if t.Effective.Remote.Enabled {
		c.Tiered += sign
	}
	if t.Effective.CleanupPaused {
		c.CleanupPaused += sign
	}
}

// Advertised adds the topics that are being replaced, for Metadata. Clients that are told that a
// topic does not exist may not ask again for minutes.
func (s *Snapshot) Advertised() *Snapshot { return cmp.Or(s.advertised, s) }

// Len is the number of topics.
func (s *Snapshot) Len() int { return len(s.sorted) }

// Partitions counts the partitions of all topics.
func (s *Snapshot) Partitions() int { return s.counts.partitions }

// Counts counts the topics with rare properties.
func (s *Snapshot) Counts() Counts { return s.counts }

// Topics are all topics in order of their names. The slice is shared: do not change it.
func (s *Snapshot) Topics() []*Topic { return s.sorted }

// ByName finds a topic by its name.
func (s *Snapshot) ByName(name string) (*Topic, bool) { return s.byName.Get(name) }

// ByID finds a topic by its id.
func (s *Snapshot) ByID(id uuid.UUID) (*Topic, bool) { return s.byID.Get(id) }

// Collision finds a topic other than name itself whose name differs from it only in dots and
// underscores.
func (s *Snapshot) Collision(name string) (string, bool) {
	other, ok := s.byFolded.Get(Fold(name))
	if !ok {
		return "", false
	}
	return other.Name, other.Name != name
}

// Changes yields the earlier and the present topic of each name that differs from another snapshot,
// in order of the names. Either may be nil, and their ids may differ.
func (s *Snapshot) Changes(since *Snapshot) iter.Seq2[*Topic, *Topic] {
	return persistent.Diff(since.sorted, s.sorted, compareNames)
}

func compareNames(a, b *Topic) int { return cmp.Compare(a.Name, b.Name) }

// with returns a snapshot in which removed topics are missing and put ones replace their namesakes.
func (s *Snapshot) with(put []*Topic, removed []string) *Snapshot {
	byName := make(map[string]*Topic, len(put)+len(removed))
	for _, name := range removed {
		byName[name] = nil
	}
	for _, topic := range put {
		byName[topic.Name] = topic
	}
	var former, added []*Topic
	for name, topic := range byName {
		if before, found := s.ByName(name); found {
			former = append(former, before)
		}
		if topic != nil {
			added = append(added, topic)
		}
	}
	byID, byFolded, counts := map[uuid.UUID]*Topic{}, map[string]*Topic{}, s.counts
	for _, topic := range former {
		byID[topic.ID] = nil
		byFolded[Fold(topic.Name)] = nil
		counts.add(topic, -1)
	}
	for _, topic := range added {
		byID[topic.ID] = topic
		byFolded[Fold(topic.Name)] = topic
		counts.add(topic, 1)
	}
	return &Snapshot{
		byName: s.byName.With(byName), byID: s.byID.With(byID), byFolded: s.byFolded.With(byFolded),
		sorted: persistent.Merge(s.sorted, former, added, compareNames), counts: counts,
	}
}
