package metastore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Declare makes a topic what its declaration says, and returns the topic's row. A topic that is not
// there is made, with defaultPartitions if the declaration names no number.
//
// Clients may change a declared topic, too. So the row remembers the declaration that the topic
// followed last, and only what differs between that one and the new one is changed. What clients
// have changed since stays, and the caller finds it by comparing the row with the declaration. An
// undeclared topic becomes what the declaration says, as a whole. No declaration removes a setting
// that a mirror has copied from the defaults of its source, or one that Options.KeptSettings keeps.
// Both are in the row's Inherited.
//
// A declaration without a UID is that of an object which is about to be written for a topic of
// clients. It says what the topic is at the moment of the change, whatever it said when it was
// composed, and makes no topic: a client may have changed or deleted that one since.
//
// ErrUnknownTopic: a client has deleted the topic that this object declared. Undeclare it first.
// ErrMirrored: it would change what a mirror topic copies, and succeeds after the promotion.
// Other errors are those of CreateTopics, CreatePartitions and AlterConfigs. After an error the
// remembered declaration is the former one, so that the call can be repeated.
//
// The configuration is checked first, so that a refused declaration adds no partitions. Those are
// created next. The configuration and the remembered declaration then change in one write, to the
// topic with the id that the name had.
func (s *Store) Declare(ctx context.Context, topic string, d *assignment.Declaration, defaultPartitions int32) (*assignment.Topic, error) {
	row, found := s.options.Assignments.Current().Named(topic)
	switch {
	case !found && d.UID == "":
		return nil, ErrUnknownTopic
	case !found:
		return s.declareNew(ctx, topic, d, defaultPartitions)
	case row.State != assignment.Live:
		return nil, fmt.Errorf("%w, but it is not finished yet", ErrTopicExists)
	case d.UID == "":
		return s.changeDeclared(ctx, row.ID, d.UID, func(next *assignment.Topic) error {
			next.Declared = &assignment.Declaration{Name: d.Name, Partitions: int32(len(next.Partitions)), Config: maps.Clone(next.Config)}
			return nil
		})
	}
	if err := s.declareSettings(row.Clone(), d); err != nil {
		return nil, err
	}
	if err := s.declarePartitions(ctx, row, d); err != nil {
		return nil, err
	}
	return s.changeDeclared(ctx, row.ID, d.UID, func(next *assignment.Topic) error { return s.declareSettings(next, d) })
}

// declareSettings applies all of a declaration but its partitions to a copy of a topic's row.
func (s *Store) declareSettings(next *assignment.Topic, d *assignment.Declaration) error {
	config := next.WithInherited(merge(next.Config, next.Declared, d))
	copiedErr := checkCopiedSettings(next, config)
	var kept map[string]string
	if s.options.KeptSettings != nil {
		kept = s.options.KeptSettings(next.Config, config)
	}
	config = withSettings(config, kept)
	_, invalid := s.options.Resolve(config)
	if err := topicconfig.CheckTransition(next.Config, config, invalid); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalidConfig, err)
	}
	if err := cmp.Or(copiedErr, s.checkAffinity(next, config)); err != nil {
		return err
	}
	next.Config, next.Declared = config, d
	next.Inherited = withSettings(next.Inherited, kept)
	next.ReplicationFactor = cmp.Or(d.ReplicationFactor, next.ReplicationFactor)
	return nil
}

// withSettings changes neither map, because rows share them.
func withSettings(settings, more map[string]string) map[string]string {
	if len(more) == 0 {
		return settings
	}
	all := maps.Clone(more)
	for key, value := range settings {
		if _, replaced := more[key]; !replaced {
			all[key] = value
		}
	}
	return all
}

func (s *Store) declareNew(ctx context.Context, topic string, d *assignment.Declaration, defaultPartitions int32) (*assignment.Topic, error) {
	partitions := d.Partitions
	if partitions == 0 {
		partitions = defaultPartitions
	}
	made := s.CreateTopics(ctx, []NewTopic{{
		Name: topic, Partitions: partitions, ReplicationFactor: d.ReplicationFactor, Config: maps.Clone(d.Config), Declared: d,
	}}, false)[0]
	if made.Err != nil {
		return nil, made.Err
	}
	return s.row(made.Topic.ID)
}

func (s *Store) row(id uuid.UUID) (*assignment.Topic, error) {
	if row, found := s.options.Assignments.Current().Topic(id); found {
		return row, nil
	}
	return nil, ErrUnknownTopic
}

// declarePartitions makes a topic grow to what is declared. Fewer partitions are an error, unless
// the declaration has not changed and a client has added some.
func (s *Store) declarePartitions(ctx context.Context, row *assignment.Topic, d *assignment.Declaration) error {
	present := int32(len(row.Partitions))
	switch {
	case d.Partitions > present:
		growth := Growth{Topic: row.Name, Total: d.Partitions, affinity: merge(row.Config, row.Declared, d), allowed: checkCopiedPartitions}
		return s.CreatePartitions(ctx, []Growth{growth}, false)[0].Err
	case d.Partitions == present || d.Partitions == 0 || row.Declared != nil && row.Declared.Partitions == d.Partitions:
		return nil
	}
	return fmt.Errorf("%w: the topic has %d and %d are declared, but partitions can only grow: declare %d or more",
		ErrInvalidPartitions, present, d.Partitions, present)
}

// merge returns the configuration of a topic with what differs between two declarations of it.
// Without a former one it is that of the new one, but a restored topic's cleanup stays paused.
func merge(config map[string]string, former, now *assignment.Declaration) map[string]string {
	if former == nil {
		if !topicconfig.IsCleanupPaused(config) {
			return maps.Clone(now.Config)
		}
		config, former = map[string]string{topicconfig.CleanupPaused: "true"}, &assignment.Declaration{}
	}
	merged := maps.Clone(config)
	if merged == nil {
		merged = map[string]string{}
	}
	for key, value := range now.Config {
		if old, had := former.Config[key]; !had || old != value {
			merged[key] = value
		}
	}
	for key := range former.Config {
		// Another object may be from a backup that is older than the pause, so it confirms nothing.
		unconfirmed := key == topicconfig.CleanupPaused && former.UID != now.UID && topicconfig.IsCleanupPaused(config)
		if _, stays := now.Config[key]; !stays && !unconfirmed {
			delete(merged, key)
		}
	}
	return merged
}

// outlived reports whether an object has declared a topic that a client has deleted since.
func outlived(draft *assignment.Draft, uid string) bool {
	return uid != "" && slices.ContainsFunc(draft.Result().NotLive(), func(t *assignment.Topic) bool {
		return isDeleted(t) && t.Declared != nil && t.Declared.UID == uid
	})
}

// changeDeclared changes a live topic by its id, for the object with that UID.
func (s *Store) changeDeclared(ctx context.Context, id uuid.UUID, uid string, change func(next *assignment.Topic) error) (*assignment.Topic, error) {
	var row *assignment.Topic
	var refused error
	err := s.change(ctx, func(draft *assignment.Draft) error {
		refused = nil
		now, found := draft.Topic(id)
		if !found || now.State != assignment.Live || outlived(draft, uid) {
			refused = ErrUnknownTopic
			return nil
		}
		row = now.Clone()
		refused = change(row)
		if refused == nil && !sameRow(now, row) {
			draft.Put(row)
		}
		return nil
	})
	if err != nil {
		return nil, err // the change may still be writing into row and refused
	}
	if refused != nil {
		return nil, refused
	}
	s.notify()
	s.awaitApplied(ctx)
	return row, nil
}

func sameRow(a, b *assignment.Topic) bool {
	return maps.Equal(a.Config, b.Config) && maps.Equal(a.Inherited, b.Inherited) && a.Declared != nil && b.Declared != nil &&
		a.Declared.Name == b.Declared.Name && a.Declared.UID == b.Declared.UID && a.Declared.Partitions == b.Declared.Partitions &&
		a.Declared.ReplicationFactor == b.Declared.ReplicationFactor && maps.Equal(a.Declared.Config, b.Declared.Config)
}

// Undeclare forgets the declaration of a topic, also of a deleted one: its object is gone.
//
// The change is one write of the assignment.
func (s *Store) Undeclare(ctx context.Context, id uuid.UUID) error {
	err := s.change(ctx, func(draft *assignment.Draft) error {
		if row, found := draft.Topic(id); found && row.Declared != nil {
			next := row.Clone()
			next.Declared = nil
			draft.Put(next)
		}
		return nil
	})
	s.notify()
	return err
}
