package metastore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// SourceEpochMargin is how many more leaders a source partition can have before its epochs reach
	// those here. Truncation detection (KIP-320) needs each epoch to belong to one cluster.
	SourceEpochMargin = 1 << 20
	// resyncRetention is how long a replaced topic can be restored.
	resyncRetention = 7 * 24 * time.Hour
)

// MirrorTopic is a topic as the source of a mirror describes it.
type MirrorTopic struct {
	Name       string
	Partitions int32
	// Config are the overrides that the topic gets here.
	Config map[string]string
	// Inherited is the part of Config that comes from the broker defaults of the source.
	Inherited map[string]string
	SourceID  uuid.UUID
	// SourceEpoch is the highest leader epoch of its partitions in the source.
	SourceEpoch int32
	// Replaces is the id of the local topic that a resync soft-deletes; otherwise zero.
	Replaces uuid.UUID
}

// CreateMirrored creates topics that follow a mirror. Errors are those of CreateTopics, and
// ErrNotMirrored if the mirror does not exist. A topic whose directories cannot be created keeps its
// name, and Run finishes it.
//
// A topic with Replaces takes over the name, the declaration and the guard of that topic. It fails
// with ErrGuarded if that one is protected from deletion.
//
// The name passes to the new topic in one write, so automatic creation cannot take it. A repeated
// resync finds the replaced topic out of service, and returns the new one.
func (s *Store) CreateMirrored(ctx context.Context, mirror string, topics []MirrorTopic) []Outcome {
	if len(topics) == 0 {
		return nil
	}
	s.options.Volumes.AwaitOpening(ctx)
	// Before the rows, because the next controller may finish them without asking the source.
	errs := s.raiseFloorAboveSource(topics)
	ids := make([]uuid.UUID, len(topics))
	var rows []*assignment.Topic
	addRows := func(draft *assignment.Draft) error {
		if !s.hasMirror(mirror) {
			return fmt.Errorf("%w: there is no mirror %s", ErrNotMirrored, mirror)
		}
		checks := s.checksOf(draft)
		for i, m := range topics {
			if errs[i] != nil {
				continue
			}
			if row, found := draft.Named(m.Name); found && m.Replaces != uuid.Nil && row.ID != m.Replaces && follows(row, mirror) {
				ids[i] = row.ID
				continue
			}
			row, err := checks.putMirrored(mirror, m)
			errs[i] = err
			if err == nil {
				ids[i], rows = row.ID, append(rows, row)
			}
		}
		return nil
	}
	if err := s.changeOrResume(ctx, addRows, func(ctx context.Context) { s.makeLive(ctx, rows) }); err != nil {
		return outcomes(len(topics), err)
	}
	failed := s.makeLive(ctx, rows)
	all := make([]Outcome, len(topics))
	for i, id := range ids {
		all[i].Err = cmp.Or(errs[i], failed[id])
		if row, found := s.options.Assignments.Current().Topic(id); all[i].Err == nil && found && row.State == assignment.Making {
			all[i].Err = fmt.Errorf("%w: an earlier resync of %s is not finished", assignment.ErrUncertain, row.Name)
		}
	}
	return s.shown(ctx, all, ids)
}

// putMirrored adds the row of a mirror topic. After an error the draft is unchanged.
func (c *checks) putMirrored(mirror string, m MirrorTopic) (_ *assignment.Topic, err error) {
	replaced, found := c.draft.Named(m.Name)
	resync := found && replaced.ID == m.Replaces && replaced.State == assignment.Live
	if resync {
		if err := c.store.checkUnprotected(replaced); err != nil {
			return nil, err
		}
		c.discount(replaced)
		defer func() {
			if err != nil {
				c.count(replaced)
			}
		}()
	}
	n := NewTopic{Name: m.Name, Partitions: m.Partitions, Config: maps.Clone(m.Config)}
	if resync {
		n.Config = withLocalSettings(m.Config, replaced.Config)
	}
	if err := c.newTopic(n); err != nil {
		return nil, err
	}
	row, err := c.newRow(n, "")
	if err != nil {
		return nil, err
	}
	row.Mirror = assignment.Mirror{Name: mirror, State: assignment.Following, SourceID: m.SourceID}
	row.Inherited, row.EpochFloor = m.Inherited, m.epochFloor()
	if resync {
		row.Declared, row.Guard, row.ReplicationFactor = replaced.Declared, replaced.Guard, replaced.ReplicationFactor
		c.draft.Put(softDeleted(replaced, resyncRetention))
	}
	c.draft.Put(row)
	return row, nil
}

// epochFloor is the floor for the topic's partitions here; 0 if the source's epoch is refused.
func (m MirrorTopic) epochFloor() int32 {
	if m.SourceEpoch > storage.MaxMirroredEpoch {
		return 0
	}
	return m.SourceEpoch + SourceEpochMargin
}

// raiseFloorAboveSource returns one error for each topic. The cluster's floor follows the source only
// up to two margins, and the topic's own floor covers the rest. Otherwise each new local topic would
// start above the mirrored ones, and two clusters that mirror each other would run out of epochs.
func (s *Store) raiseFloorAboveSource(topics []MirrorTopic) []error {
	errs := make([]error, len(topics))
	var highest int32
	for i, m := range topics {
		if storage.Epoch(m.SourceEpoch) > storage.MaxMirroredEpoch {
			errs[i] = fmt.Errorf("the source has leader epoch %d, and a mirror supports up to %d", m.SourceEpoch, storage.MaxMirroredEpoch)
			continue
		}
		highest = max(highest, m.SourceEpoch)
	}
	if err := s.options.Floor.RaiseEpochFloor(storage.Epoch(min(highest, SourceEpochMargin) + SourceEpochMargin)); err != nil {
		return slices.Repeat([]error{err}, len(topics))
	}
	return errs
}

// UpdateMirrored gives following topics the partition counts and the copied settings (IsCopied) of
// their sources. It writes nothing if they have them. There is one error for each topic:
// ErrNotMirrored unless it follows this mirror and SourceID, or that of CreatePartitions or
// AlterConfigs. A refused setting does not keep a topic from growing, nor the reverse.
//
// The settings of all topics are one write, and the counts are another. Each compares the source's
// id, so it never changes a topic that follows another source.
func (s *Store) UpdateMirrored(ctx context.Context, mirror string, topics []MirrorTopic) []error {
	errs := make([]error, len(topics))
	var growing []MirrorTopic
	var at []int // index in topics
	err := s.change(ctx, func(draft *assignment.Draft) error {
		for i, m := range topics {
			row, found := draft.Named(m.Name)
			if !found || row.State != assignment.Live {
				errs[i] = ErrUnknownTopic
				continue
			}
			errs[i] = m.checkSourceOf(row, mirror)
			if errs[i] != nil {
				continue
			}
			errs[i] = s.copySettings(draft, row, m)
			if int(m.Partitions) > len(row.Partitions) {
				growing, at = append(growing, m), append(at, i)
				if m.epochFloor() > row.EpochFloor {
					row, _ = draft.Named(m.Name) // with the copied settings
					row = row.Clone()
					row.EpochFloor = m.epochFloor()
					draft.Put(row)
				}
			}
		}
		return nil
	})
	if err != nil {
		return slices.Repeat([]error{err}, len(topics)) // the change may still be writing into errs
	}
	s.notify()
	for n, err := range s.growMirrored(ctx, mirror, growing) {
		errs[at[n]] = errors.Join(errs[at[n]], err)
	}
	return errs
}

func (s *Store) growMirrored(ctx context.Context, mirror string, topics []MirrorTopic) []error {
	if len(topics) == 0 {
		return nil
	}
	errs := s.raiseFloorAboveSource(topics)
	growths := make([]Growth, len(topics))
	for i, m := range topics {
		floorErr := errs[i]
		growths[i] = Growth{Topic: m.Name, Total: m.Partitions, allowed: func(row *assignment.Topic) error {
			return cmp.Or(floorErr, m.checkSourceOf(row, mirror))
		}}
	}
	for i, outcome := range s.CreatePartitions(ctx, growths, false) {
		errs[i] = outcome.Err
	}
	return errs
}

// checkSourceOf returns ErrNotMirrored unless a row follows this topic.
func (m MirrorTopic) checkSourceOf(row *assignment.Topic, mirror string) error {
	if !follows(row, mirror) || row.Mirror.SourceID != m.SourceID {
		return fmt.Errorf("%w: topic %s does not follow the topic of that name in the source of %s", ErrNotMirrored, row.Name, mirror)
	}
	return nil
}

func follows(row *assignment.Topic, mirror string) bool {
	return row.Mirror.Name == mirror && row.Mirror.Follows()
}

func (s *Store) hasMirror(name string) bool {
	return s.options.HasMirror != nil && s.options.HasMirror(name)
}
