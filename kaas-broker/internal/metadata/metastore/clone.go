package metastore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// NewClone is a topic whose directories the caller makes from those of another.
type NewClone struct {
	Name string
	// Source gives the settings. It may have been deleted.
	Source *assignment.Topic
	// Volumes names one volume for each partition.
	Volumes []string
	// Request is as in WithRequest, so Made finds the clone.
	Request string
	// ID is a result of NewTopicID that no earlier attempt has had, or uuid.Nil for a new one.
	ID uuid.UUID
	// ReplaceEmpty lets the clone replace a topic of its name that never had a record.
	ReplaceEmpty bool
	// Promoted allows a source that follows a mirror, because the caller promotes the clone's partitions.
	Promoted bool
}

// NewTopicID returns a random id that a topic can have.
func NewTopicID() (uuid.UUID, error) { return newTopicID() }

// Clone is a NewClone with an id, and without a row yet.
type Clone struct {
	NewClone

	Dirs topicdir.Topic
	// MinEpoch is above the leader epochs of all earlier topics of this name.
	MinEpoch storage.Epoch
	Storage  storage.Config

	// HasGroups is set by the caller once it has written the offsets of groups.
	HasGroups bool

	before   *assignment.Assignment // MinEpoch covers its topics
	namesake *assignment.Topic      // that it replaces, or nil
}

// CloneRefusedError says why a clone cannot be added. It wraps an error of CreateTopics or of
// Usage.Check, ErrMirrored or ErrCordoned.
type CloneRefusedError struct{ Reason error }

func (e *CloneRefusedError) Error() string { return e.Reason.Error() }
func (e *CloneRefusedError) Unwrap() error { return e.Reason }

func (n NewClone) config() map[string]string { return topicconfig.WithCleanupPaused(n.Source.Config) }

// CheckClone returns a *CloneRefusedError if AddClone would do so now, or if the clone's prefix has
// reached its byte limit.
func (s *Store) CheckClone(ctx context.Context, n NewClone) error {
	return s.prepareClone(ctx, &Clone{NewClone: n})
}

// prepareClone checks a clone, and finds its namesake.
func (s *Store) prepareClone(ctx context.Context, c *Clone) (err error) {
	c.before = s.awaitNamesake(ctx, c.Name)
	if c.ReplaceEmpty {
		c.namesake, err = s.emptyNamesake(ctx, c.before, c.Name, c.Source.ID)
		if err != nil {
			return refuseIfExists(err)
		}
	}
	c.before.Edit(func(draft *assignment.Draft) {
		deleteNamesake(draft, c.namesake)
		err = s.checkClone(draft, c.NewClone)
	})
	if err == nil && s.options.Usage != nil {
		if full := s.options.Usage.Check(c.Name); full != nil {
			return &CloneRefusedError{full}
		}
	}
	return err
}

func refuseIfExists(err error) error {
	if errors.Is(err, ErrTopicExists) {
		return &CloneRefusedError{err}
	}
	return err
}

func (s *Store) checkClone(draft *assignment.Draft, n NewClone) error {
	err := s.checksOf(draft).newTopic(NewTopic{Name: n.Name, Partitions: int32(len(n.Volumes)), Config: n.config()})
	switch {
	case err != nil:
	case n.Source.Name == catalog.OffsetsTopic || n.Name == catalog.OffsetsTopic:
		err = fmt.Errorf("%w: %s is only a copy of the committed offsets, and can be neither the source nor the name of a clone",
			catalog.ErrInvalidName, catalog.OffsetsTopic)
	case n.Source.Mirror.Follows() && !n.Promoted:
		err = fmt.Errorf("%w: topic %s follows the mirror %s; clone it after its promotion, or with kaas mirror rehearse", ErrMirrored, n.Source.Name, n.Source.Mirror.Name)
	case deletedSince(draft, n.Request)[n.Name]:
		err = fmt.Errorf("%w: the clone was deleted as soon as it was complete", ErrUnknownTopic)
	}
	for _, name := range n.Volumes {
		if volume, _ := s.member(name); err == nil && volume.Cordoned {
			err = fmt.Errorf("%w: %s, and a clone stays on the volumes of its source", ErrCordoned, name)
		}
	}
	if err == nil { // the source may have been moved to volumes that its settings do not name
		err = s.checkReserved(n.Name, nil, map[string]string{topicconfig.Volumes: strings.Join(slices.Compact(slices.Sorted(slices.Values(n.Volumes))), ",")})
	}
	if err != nil {
		return &CloneRefusedError{err}
	}
	return nil
}

// PlanClone checks a clone, and gives it an id. It adds no row: the next controller would complete a
// topic that is "making" with empty partitions.
func (s *Store) PlanClone(ctx context.Context, n NewClone) (*Clone, error) {
	c := &Clone{NewClone: n, Dirs: topicdir.Topic{Name: n.Name, Partitions: int32(len(n.Volumes))}}
	if err := s.prepareClone(ctx, c); err != nil {
		return nil, err
	}
	effective, err := s.options.Resolve(n.config())
	if err != nil {
		return nil, err
	}
	c.MinEpoch, err = s.epochAbove(ctx, n.Name, c.namesake)
	if err != nil {
		return nil, err
	}
	c.Storage = effective.Storage()
	c.Dirs.ID = n.ID
	if n.ID == uuid.Nil {
		c.Dirs.ID, err = newTopicID()
	} else if _, taken := c.before.Topic(n.ID); taken {
		err = &CloneRefusedError{fmt.Errorf("%w: another topic has the id %s", ErrTopicExists, n.ID)}
	}
	return c, err
}

// AddClone adds the row of a clone whose directories are in place, and waits briefly for its leaders.
// It cannot be repeated: Made finds the result.
func (s *Store) AddClone(ctx context.Context, c *Clone) error {
	err := s.putInService(ctx, returning{
		name: c.Name, id: c.Dirs.ID, namesake: c.namesake, evict: c.HasGroups,
		row: func(draft *assignment.Draft) (*assignment.Topic, error) { return s.cloned(draft, c) },
	})
	if err != nil {
		return refuseIfExists(err)
	}
	s.awaitLeaders(ctx, []uuid.UUID{c.Dirs.ID})
	s.awaitApplied(ctx)
	return nil
}

func (s *Store) cloned(draft *assignment.Draft, c *Clone) (*assignment.Topic, error) {
	if err := s.checkClone(draft, c.NewClone); err != nil {
		return nil, err
	}
	if hasNewNamesake(draft, c.before, c.Name) {
		return nil, errNameChanged
	}
	row := &assignment.Topic{
		Name: c.Name, ID: c.Dirs.ID, State: assignment.Live, Config: c.config(), Request: c.Request,
		Partitions: make([]assignment.Partition, len(c.Volumes)), ReplicationFactor: c.Source.ReplicationFactor,
		Replicas: maps.Clone(c.Source.Replicas),
	}
	setVolumes(row, c.Volumes)
	s.place(draft, row, 0)
	return row, nil
}

// HasRow reports whether the stored assignment has a topic in any state. Unlike
// assignment.Store.Current, it waits for the writes under way, and fails after one whose outcome is
// unknown.
func (s *Store) HasRow(ctx context.Context, id uuid.UUID) (bool, error) {
	stored, err := s.options.Assignments.Change(ctx, func(*assignment.Draft) error { return nil })
	if err != nil {
		return false, err
	}
	_, found := stored.Topic(id)
	return found, nil
}
