package snapshot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// source is a topic and the coordinator partitions at one instant.
type source struct {
	snapshot          *snapshots.Snapshot
	row               *assignment.Topic
	partitions, slots []snapshots.Located // by index
}

// sourceReader runs work while a source is open.
type sourceReader func(roots snapshots.Roots, work func(*source) error) error

func findSource(a *assignment.Assignment, request adminapi.CloneTopic) (*assignment.Topic, error) {
	switch row, found := a.Named(request.Source); {
	case found && request.Rehearsal != nil && row.Mirror.Name != request.Rehearsal.Mirror:
		return nil, adminapi.Refuse(kerr.UnknownTopicOrPartition, "topic %s does not belong to mirror %s", request.Source, request.Rehearsal.Mirror)
	case found && row.State == assignment.Live:
		return row, nil
	case request.Snapshot != "":
		return nil, adminapi.Refuse(kerr.UnknownTopicOrPartition, "snapshot %s has no topic %s", request.Snapshot, request.Source)
	default:
		return nil, adminapi.Refuse(kerr.UnknownTopicOrPartition, "there is no topic %s; clone a deleted one with --snapshot", request.Source)
	}
}

// newSource wants all coordinator partitions, because any of them may have decided a commit.
func newSource(snapshot *snapshots.Snapshot, row *assignment.Topic) (*source, error) {
	if missing := snapshot.Inventory.Missing; len(missing) > 0 {
		return nil, fmt.Errorf("it lacks partitions that were offline: %s", strings.Join(missing[:min(len(missing), maxNamed)], ", "))
	}
	s := &source{snapshot: snapshot, row: row}
	for _, p := range snapshot.Partitions {
		if p.IsCoordinator() {
			s.slots = append(s.slots, p)
		} else if p.TopicID == row.ID && int(p.Index) < len(row.Partitions) {
			s.partitions = append(s.partitions, p)
		}
	}
	if len(s.partitions) < len(row.Partitions) {
		return nil, fmt.Errorf("it has %d of the topic's %d partitions", len(s.partitions), len(row.Partitions))
	}
	return s, nil
}

func (s *source) newClone(request adminapi.CloneTopic) metastore.NewClone {
	n := newClone(request, s.row, nil)
	if request.Import != nil {
		n.Source, n.ID = s.row.Clone(), request.Import.ID
		n.Source.Config = request.Import.Config
	}
	for _, p := range s.partitions {
		n.Volumes = append(n.Volumes, p.Volume)
	}
	return n
}

// checkFiles compares the files that a clone would link with the inventory.
func (s *source) checkFiles(ctx context.Context) error {
	return eachPartition(ctx, slices.Concat(s.slots, s.partitions), func(_ context.Context, p snapshots.Located) error {
		return s.snapshot.CheckPartition(p)
	})
}

// refuseDamagedSlots reads the snapshot's own coordinator records. It returns nil unless it finds damage.
func (s *source) refuseDamagedSlots(ctx context.Context, name string) error {
	segments := slices.DeleteFunc(s.snapshot.Segments(), func(f snapshots.Segment) bool { return !f.Partition.IsCoordinator() })
	findings, _ := s.snapshot.Verify(ctx, segments, new(snapshots.Meter))
	for _, f := range findings {
		if f.Partition != nil && f.Partition.IsCoordinator() {
			return adminapi.Refuse(kerr.InvalidRequest, "snapshot %s is damaged, so the outcome of its transactions is unknown: %s; "+
				"use another snapshot, or restore this one elsewhere with --allow-damage", name, f)
		}
	}
	return nil
}

// readPublished is the sourceReader for a clone from a snapshot.
func readPublished(roots snapshots.Roots, request adminapi.CloneTopic, work func(*source) error) error {
	read := func(snapshot *snapshots.Snapshot) error {
		stored, err := readAssignment(snapshot)
		if err != nil {
			return err
		}
		row, err := findSource(stored, request)
		if err != nil {
			return err
		}
		s, err := newSource(snapshot, row)
		if err != nil {
			return adminapi.Refuse(kerr.InvalidRequest, "snapshot %s is incomplete: %v", request.Snapshot, err)
		}
		return work(s)
	}
	err := roots.Read(request.Snapshot, func(published *snapshots.Snapshot) error { return readContent(published, request, read) })
	if errors.Is(err, snapshots.ErrNotFound) {
		return adminapi.Refuse(kerr.ResourceNotFound, "there is no snapshot %s; kaas snapshots lists all", request.Snapshot)
	}
	if _, damaged := errors.AsType[*snapshots.MismatchError](err); damaged {
		return adminapi.Refuse(kerr.InvalidRequest, "snapshot %s is incomplete or damaged, or was deleted meanwhile: %v", request.Snapshot, err)
	}
	return err
}

func readAssignment(s *snapshots.Snapshot) (*assignment.Assignment, error) {
	for _, f := range s.Inventory.ClusterFiles {
		if _, err := s.ReadClusterFile(f); err != nil {
			return nil, err
		}
	}
	return s.Assignment()
}

// snapshotSource makes a snapshot of only the live source and the coordinator partitions. It is never
// published, so the sweep after the attempt removes it.
func (a *attempt) snapshotSource(ctx context.Context, request adminapi.CloneTopic) (sourceReader, error) {
	row, err := findSource(a.Assignments.Current(), request)
	if err != nil {
		return nil, err
	}
	a.only = row.ID
	parts, err := a.capture(ctx)
	if err != nil {
		return nil, err
	}
	if row, err = findSource(a.assignment, request); err != nil {
		return nil, err
	}
	inventory := a.inventory(parts)
	inventory.Name = "clone"
	return func(roots snapshots.Roots, work func(*source) error) error {
		return roots.ReadAttempt(inventory, func(snapshot *snapshots.Snapshot) error {
			s, err := newSource(snapshot, row)
			if err != nil {
				return fmt.Errorf("the topic was replaced during its snapshot: %w", err)
			}
			return work(s)
		})
	}, nil
}

// count returns the number and the size of its partitions on a volume, with the coordinator's.
func (s *source) count(volume string) (n int, bytes int64) {
	for _, p := range slices.Concat(s.slots, s.partitions) {
		if p.Volume == volume {
			n++
			for _, f := range p.Files {
				bytes += f.Size
			}
		}
	}
	return n, bytes
}
