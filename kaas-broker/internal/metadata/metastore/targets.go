package metastore

import (
	"context"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Target is the volume that a partition shall move to.
type Target struct {
	Topic     string
	Partition int32
	Volume    string
}

// SetTargets says where partitions shall lie. Their leaders move them; this call does not wait for
// the moves. The present volume as the target means that the partition stays. There is one error
// for each target: ErrUnknownTopic, ErrUnknownPartition, volumes.ErrUnknown, ErrCordoned, or one of
// the assignment store's.
//
// All targets change in one write of the assignment.
func (s *Store) SetTargets(ctx context.Context, targets []Target) []error {
	errs := make([]error, len(targets))
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		changed := map[uuid.UUID]*assignment.Topic{}
		for i, t := range targets {
			errs[i] = s.setTarget(draft, changed, t)
		}
		for _, row := range changed {
			draft.Put(row)
		}
		return nil
	})
	if err != nil {
		return slices.Repeat([]error{err}, len(targets)) // the change may still be writing into errs
	}
	s.awaitApplied(ctx)
	return errs
}

// setTarget collects the changed rows: one request may name each partition of a large topic.
func (s *Store) setTarget(draft *assignment.Draft, changed map[uuid.UUID]*assignment.Topic, t Target) error {
	row, found := draft.Named(t.Topic)
	if !found || row.State != assignment.Live {
		return ErrUnknownTopic
	}
	if t.Partition < 0 || int(t.Partition) >= len(row.Partitions) {
		return fmt.Errorf("%w: %s has %d partitions", ErrUnknownPartition, t.Topic, len(row.Partitions))
	}
	if next := changed[row.ID]; next != nil {
		row = next
	}
	target := t.Volume
	if present := row.Partitions[t.Partition].Location().Volume; target == present {
		target = ""
	} else if member, known := s.member(target); !known {
		return fmt.Errorf("%w: %s", volumes.ErrUnknown, target)
	} else if member.Cordoned {
		return fmt.Errorf("%w: %s", ErrCordoned, target)
	}
	if row.Partitions[t.Partition].Target == target {
		return nil
	}
	if changed[row.ID] == nil {
		row = row.Clone()
		changed[row.ID] = row
	}
	row.Partitions[t.Partition].Target = target
	return nil
}

// Arrived records that a partition has been moved: a broker leads it in the given location. A
// location whose copy is not above the recorded one is old news and changes nothing. The error is
// ErrUnknownTopic, ErrUnknownPartition, or an error of the assignment store.
//
// The change is one write of the assignment. No two moves of a partition share a copy number, so
// reports may be repeated, and arrive in any order.
func (s *Store) Arrived(ctx context.Context, topic uuid.UUID, partition int32, location assignment.Location) error {
	var refused error
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		refused = arrived(draft, topic, partition, location)
		return nil
	})
	if err != nil {
		return err // the change may still be writing into refused
	}
	return refused
}

func arrived(draft *assignment.Draft, topic uuid.UUID, partition int32, location assignment.Location) error {
	row, found := draft.Topic(topic)
	if !found || row.State == assignment.Deleting {
		return ErrUnknownTopic
	}
	if partition < 0 || int(partition) >= len(row.Partitions) {
		return ErrUnknownPartition
	}
	if location.Copy <= row.Partitions[partition].Copy {
		return nil
	}
	next := row.Clone()
	p := &next.Partitions[partition]
	p.Volume, p.Copy = recorded(location.Volume), location.Copy
	if p.Target == location.Volume {
		p.Target = ""
	}
	draft.Put(next)
	return nil
}

// recorded is how a partition's row names a volume: the default one is left out, which keeps the
// files of clusters without others small.
func recorded(volume string) string {
	if volume == assignment.DefaultVolume {
		return ""
	}
	return volume
}
