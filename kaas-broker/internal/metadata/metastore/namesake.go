package metastore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

const (
	// An inspection can fail while a new leader replaces the manifest.
	inspectAttempts, inspectBackoff = 3, 100 * time.Millisecond
	// resumeTimeout bounds the write that returns a namesake to service. Run repeats a failed one.
	resumeTimeout = 5 * time.Second
)

// errNameChanged means that a topic was created or deleted during an attempt, which can be
// repeated.
var errNameChanged = errors.New("another topic has had its name meanwhile")

// Returns is what a topic needs of the brokers to return under a name that another topic has had.
type Returns interface {
	// Fence takes over a partition of a topic that is out of service, at minEpoch or above, and
	// hands it back. It returns the log end offset, to which no earlier leader can add.
	Fence(ctx context.Context, t *assignment.Topic, partition int32, minEpoch storage.Epoch) (int64, error)
	// BlockJoins waits until the consumers of a name have given up their positions. They get no
	// new ones until the caller calls stop, and then EvictMembers.
	BlockJoins(ctx context.Context, name string, id uuid.UUID) (stop func())
	// EvictMembers makes the consumers of a name fetch their groups' offsets for the topic with
	// this id.
	EvictMembers(ctx context.Context, name string, id uuid.UUID)
}

func errHasRecords(name string) error {
	return fmt.Errorf("%w: %s has had records, so it is not replaced", ErrTopicExists, name)
}

// awaitNamesake returns the assignment once a creation under the name has ended, or has timed out.
func (s *Store) awaitNamesake(ctx context.Context, name string) *assignment.Assignment {
	ctx, cancel := context.WithTimeout(ctx, unfinishedTimeout)
	defer cancel()
	s.awaitFinished(ctx, name)
	return s.options.Assignments.Current()
}

// emptyNamesake returns the topic that has the name, or nil. The error wraps ErrTopicExists unless
// its files show that it never had a record. That disturbs no client, but only fenceEmpty proves
// it.
func (s *Store) emptyNamesake(ctx context.Context, a *assignment.Assignment, name string, source uuid.UUID) (*assignment.Topic, error) {
	row, found := a.Named(name)
	switch {
	case !found:
		return nil, nil
	case row.ID == source:
		return nil, fmt.Errorf("%w: %s is the source itself, not a later topic of that name", ErrTopicExists, name)
	case s.options.Returns == nil, row.State != assignment.Live, row.Mirror.Name != "", catalog.IsReadOnly(name):
		return nil, fmt.Errorf("%w: %s", ErrTopicExists, name)
	}
	return row, checkEmpty(ctx, row, func(ctx context.Context, partition int32) (bool, error) {
		for attempt := 1; ; attempt++ {
			empty, err := s.looksEmpty(ctx, row, partition)
			if err == nil || attempt == inspectAttempts || retry.Sleep(ctx, inspectBackoff) != nil {
				return empty, err
			}
		}
	})
}

// checkEmpty stops at the first partition that is not known to be empty.
func checkEmpty(ctx context.Context, t *assignment.Topic, isEmpty func(context.Context, int32) (bool, error)) error {
	checking, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	inTurns(len(t.Partitions), func(i int) {
		if checking.Err() != nil {
			return
		}
		switch empty, err := isEmpty(ctx, int32(i)); {
		case err != nil: // not wrapped, because the cause must not choose the error code
			stop(fmt.Errorf("%w: %s may have records, because partition %d cannot be read: %s", ErrTopicExists, t.Name, i, err.Error()))
		case !empty:
			stop(errHasRecords(t.Name))
		}
	})
	return context.Cause(checking)
}

func (s *Store) looksEmpty(ctx context.Context, t *assignment.Topic, partition int32) (bool, error) {
	var log *logtool.Inspection
	location := t.Partitions[partition].Location()
	err := onVolume(ctx, s.options.Volumes, location.Volume, func(v *storage.Volume) error {
		dir, err := topicdir.OpenPartition(v, dirsOf(t), partition, storage.Epoch(location.Copy))
		if err != nil {
			return err
		}
		defer dir.Close()
		log, err = logtool.InspectFiles(dir)
		return err
	})
	if err != nil {
		return false, err
	}
	// A leader creates a segment for its first batch, which may still be in the write buffer.
	written := slices.ContainsFunc(log.Segments, func(f logtool.SegmentInfo) bool { return f.Valid > 0 || f.End < 0 })
	return log.LogStart == 0 && log.Recovery.Offset == 0 && !written, nil
}

// returning is a clone or a soft-deleted topic that is about to be served.
type returning struct {
	name string
	id   uuid.UUID
	// namesake is a result of emptyNamesake, and may be nil.
	namesake *assignment.Topic
	// evict is set if consumers may have a position in another topic of the name.
	evict bool
	// row checks the topic against a draft in which the namesake is deleted, and returns its live
	// row.
	row func(*assignment.Draft) (*assignment.Topic, error)
	// undeclared leaves out the namesake's declaration, so that the next one applies as a whole.
	undeclared bool
	// beforeFence has the topics that fenceDeleted knew. putInService sets it.
	beforeFence *assignment.Assignment
}

// putInService adds the live row of a topic. That takes over the declaration and the guard of its
// namesake, which is deleted.
//
// The name passes in one write, and the call can be repeated until then. Before it the namesake is
// "making": it keeps the name, takes no records, and a successor of any release returns it to
// service. fenceEmpty fences its leaders.
func (s *Store) putInService(ctx context.Context, r returning) error {
	evict := func(context.Context) {}
	if r.evict && s.options.Returns != nil {
		// First, so that the namesake stays in service during the wait for heartbeats.
		stop := s.options.Returns.BlockJoins(ctx, r.name, r.id)
		evict = func(ctx context.Context) { s.options.Returns.EvictMembers(ctx, r.name, r.id) }
		defer func() { stop(); evict(context.WithoutCancel(ctx)) }()
		if err := context.Cause(ctx); err != nil {
			return err
		}
	}
	if r.namesake != nil {
		defer s.builders.enter(r.namesake.ID)() // keeps Run from returning it to service
		defer s.resume(ctx, r.namesake.ID)
		if err := s.fenceEmpty(ctx, r.namesake.ID); err != nil {
			return err
		}
	}
	r.beforeFence = s.options.Assignments.Current()
	if err := s.fenceDeleted(ctx, topicdir.Topic{Name: r.name, ID: r.id})[0]; err != nil {
		return err
	}
	s.fenced.Delete(r.id) // It is about to have leaders again.
	if err := s.changeOrResume(ctx, r.put, func(ctx context.Context) { s.notify(); evict(ctx) }); err != nil {
		return err
	}
	s.notify()
	s.awaitApplied(ctx)
	return nil
}

func (r returning) put(draft *assignment.Draft) error {
	named, taken := draft.Named(r.name)
	if taken && (r.namesake == nil || named.ID != r.namesake.ID || named.State != assignment.Making) {
		return errNameChanged
	}
	if hasNewNamesake(draft, r.beforeFence, r.name) {
		return errNameChanged
	}
	deleteNamesake(draft, named)
	row, err := r.row(draft)
	if err != nil {
		return err
	}
	if taken && !r.undeclared {
		row.Declared, row.Guard = named.Declared, named.Guard
	}
	draft.Put(row)
	return nil
}

// hasNewNamesake reports whether a topic of the name was created after an earlier assignment, even
// if it has been deleted since.
func hasNewNamesake(draft *assignment.Draft, earlier *assignment.Assignment, name string) bool {
	for _, t := range draft.Topics() {
		if _, known := earlier.Topic(t.ID); t.Name == name && !known {
			return true
		}
	}
	return false
}

// deleteNamesake does nothing for nil.
func deleteNamesake(draft *assignment.Draft, namesake *assignment.Topic) {
	if namesake != nil {
		deleted := softDeleted(namesake, 0)
		deleted.Request, deleted.Maker = "", namesake.Request
		draft.Put(deleted)
	}
}

// fenceEmpty takes a topic out of service, and returns nil if no record of it was or will be
// acknowledged. The takeovers also fence a leader that is cut off, or runs an earlier release.
func (s *Store) fenceEmpty(ctx context.Context, id uuid.UUID) error {
	a, err := s.changeState(ctx, id, assignment.Live, assignment.Making)
	if err != nil {
		return err
	}
	row, _ := a.Topic(id)
	if err := s.abandon(ctx, id); err != nil {
		return err
	}
	return checkEmpty(ctx, row, func(ctx context.Context, partition int32) (bool, error) {
		end, err := s.options.Returns.Fence(ctx, row, partition, 0)
		return end == 0, err
	})
}

// resume returns a namesake to service, unless it has been replaced.
func (s *Store) resume(ctx context.Context, id uuid.UUID) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), resumeTimeout)
	defer cancel()
	if _, err := s.changeState(ctx, id, assignment.Making, assignment.Live); err == nil {
		s.awaitLeaders(ctx, []uuid.UUID{id})
		s.awaitApplied(ctx)
	}
	s.notify()
}

func (s *Store) changeState(ctx context.Context, id uuid.UUID, from, to assignment.TopicState) (*assignment.Assignment, error) {
	return s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		row, found := draft.Topic(id)
		if !found || row.State != from {
			return errNameChanged
		}
		next := row.Clone()
		next.State = to
		draft.Put(next)
		return nil
	})
}

// epochAbove returns a leader epoch above those of the namesake, which may be nil, and of the
// deleted topics of a name. Clients that know no topic ids ignore a leader with a lower one.
func (s *Store) epochAbove(ctx context.Context, name string, namesake *assignment.Topic) (storage.Epoch, error) {
	err := s.raiseFloorFor(ctx, []building{{Topic: topicdir.Topic{Name: name}}})
	if err == nil && namesake != nil {
		err = s.raiseFloorAbove(ctx, namesake)
	}
	floor, unread := s.options.Floor.EpochFloor()
	if err = cmp.Or(err, unread); err != nil {
		return 0, fmt.Errorf("choose a leader epoch: %w", err)
	}
	return floor + 1, nil
}
