package mirror

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// topicCopy is the outcome of copying the metadata of a topic.
type topicCopy struct {
	metastore.MirrorTopic

	skipped []string
	err     error
	// emptyNamesake is set if a topic without records has the name here.
	emptyNamesake bool
}

// copyTopics creates the source's new topics here, and updates those that follow.
func (s *session) copyTopics(ctx context.Context) error {
	l, err := s.list(ctx)
	if err != nil {
		return err
	}
	missing := s.missing(l)
	copies, err := s.describe(ctx, s.remote, l, slices.Concat(missing, namesOf(filter(s.following(), l.matches))))
	if err != nil {
		return err
	}
	for _, row := range s.emptyTopics(ctx, missing) {
		c := copies[row.Name]
		c.emptyNamesake = true
		copies[row.Name] = c
	}
	return s.commit(ctx, func() error {
		if l.at.Before(s.copiedAt) { // another task has copied newer settings meanwhile
			return nil
		}
		s.copiedAt = l.at
		s.createMissing(ctx, l, copies)
		s.updateFollowing(ctx, copies)
		s.record(func(o *observations) { o.copies, o.topicsFor = copies, s.scope })
		return nil
	})
}

// list lists the source's topics, and keeps the result for the status.
func (s *session) list(ctx context.Context) (listing, error) {
	l, err := s.remote.list(ctx)
	s.record(func(o *observations) { o.noteListing(l) })
	return l, err
}

func (o *observations) noteListing(l listing) {
	if !l.at.Before(o.listing.at) {
		o.listing = l
	}
}

// missing names the source's topics that the mirror should copy and does not, sorted.
func (m *mirror) missing(l listing) (names []string) {
	d, a := m.definition(), m.Assignments.Current()
	// The patterns may have changed since the listing, which a paused mirror does not repeat.
	included, excluded := matcher(d.Topics), matcher(d.ExcludeTopics)
	for name, t := range l.topics {
		row, exists := a.Named(name)
		selected := t.selected && included(name) && !excluded(name)
		if selected && !d.Final && !has(d.Promoted, name) && (!exists || row.Mirror.Name != m.name) {
			names = append(names, name)
		}
	}
	return setOf(names)
}

// describe reads what some of the listed topics should be here.
func (m *mirror) describe(ctx context.Context, r *remote, l listing, names []string) (map[string]topicCopy, error) {
	described, err := r.settings(ctx, kmsg.ConfigResourceTypeTopic, names)
	if err != nil {
		return nil, err
	}
	settings, copies := newTranslator(m.Settings()), make(map[string]topicCopy, len(names))
	for _, name := range names {
		t := l.topics[name]
		overrides, skipped, err := settings.translate(described[name])
		copies[name] = topicCopy{
			MirrorTopic: metastore.MirrorTopic{
				Name: name, Partitions: t.partitions, SourceID: t.id, SourceEpoch: t.epoch,
				Config: overrides, Inherited: inherited(described[name], overrides),
			},
			skipped: skipped, err: cmp.Or(t.err, err),
		}
	}
	return copies, nil
}

// createMissing notes its errors in copies.
func (m *mirror) createMissing(ctx context.Context, l listing, copies map[string]topicCopy) {
	var topics []metastore.MirrorTopic
	for _, name := range m.missing(l) { // again, because a promotion may have come between
		_, taken := m.Assignments.Current().Named(name)
		if c, described := copies[name]; described && c.err == nil && !taken {
			topics = append(topics, c.MirrorTopic)
		}
	}
	for i, outcome := range m.Topics.CreateMirrored(ctx, m.name, topics) {
		c := copies[topics[i].Name]
		c.err = outcome.Err
		if c.err == nil {
			m.log.Info().Str("topic", c.Name).Int32("partitions", c.Partitions).Msg("mirror topic created")
		}
		copies[c.Name] = c
	}
}

// updateFollowing notes its errors in copies.
func (m *mirror) updateFollowing(ctx context.Context, copies map[string]topicCopy) {
	var topics []metastore.MirrorTopic
	for _, row := range m.following() {
		if c, described := copies[row.Name]; described && c.err == nil && row.State == assignment.Live && c.SourceID == row.Mirror.SourceID {
			topics = append(topics, c.MirrorTopic)
		}
	}
	if len(topics) == 0 {
		return
	}
	for i, err := range m.Topics.UpdateMirrored(ctx, m.name, topics) {
		c := copies[topics[i].Name]
		c.err = err
		copies[c.Name] = c
	}
}

// emptyTopics returns the topics of some names that follow no mirror, and whose leaders all report
// that they have no records.
func (m *mirror) emptyTopics(ctx context.Context, names []string) []*assignment.Topic {
	rows := filter(m.Assignments.Current().Topics(), func(t *assignment.Topic) bool {
		return t.State == assignment.Live && !t.Mirror.Follows() && has(names, t.Name)
	})
	led := m.askLeaders(ctx, "", rows)
	return filter(rows, func(row *assignment.Topic) bool {
		for key := range partitionsOf(row) {
			if p, known := led[key]; !known || p.HighWatermark > p.LogStart {
				return false
			}
		}
		return true
	})
}
