package metastore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// maxListedTopics bounds the names in an error.
const maxListedTopics = 10

// SetMirrorState moves topics of a mirror to a state: all of them, or after an error none. Errors
// are ErrUnknownTopic, ErrNotMirrored, also for leaving the state Promoted, or an error of the
// assignment store.
//
// The change is one write of the assignment.
func (s *Store) SetMirrorState(ctx context.Context, mirror string, ids []uuid.UUID, to assignment.MirrorState) error {
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		for _, id := range ids {
			switch row, found := draft.Topic(id); {
			case !found || !row.HoldsName():
				return ErrUnknownTopic
			case row.Mirror.Name != mirror:
				return fmt.Errorf("%w: topic %s does not belong to mirror %s", ErrNotMirrored, row.Name, mirror)
			case row.Mirror.State == to:
			case !row.Mirror.Follows():
				return fmt.Errorf("%w: topic %s is %s", ErrNotMirrored, row.Name, row.Mirror.State)
			default:
				next := row.Clone()
				next.Mirror.State = to
				draft.Put(next)
			}
		}
		return nil
	})
	if err == nil {
		s.awaitApplied(ctx)
	}
	return err
}

// ForgetMirror makes the topics of a mirror ordinary ones. Call it before the mirror is removed from
// the policy, and not concurrently with CreateMirrored. It fails with ErrMirrored while a topic
// follows, or a leader has not promoted its partition yet.
//
// Soft-deleted topics become promoted, so that they accept writes if they are restored. They keep the
// mirror's name until then, because their manifests may still follow it.
//
// The change is one write of the assignment. A promoted manifest never follows again.
func (s *Store) ForgetMirror(ctx context.Context, mirror string) error {
	rows := slices.DeleteFunc(slices.Clone(s.options.Assignments.Current().Topics()), func(t *assignment.Topic) bool {
		return t.Mirror.Name != mirror || !t.HoldsName()
	})
	if err := checkNoneFollows(rows); err != nil {
		return err
	}
	errs := make([]error, len(rows))
	inTurns(len(rows), func(i int) { errs[i] = s.checkPromoted(ctx, rows[i]) })
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		unlink(draft, rows)
		for _, t := range draft.Topics() {
			switch {
			case t.Mirror.Name == mirror && t.HoldsName():
				return fmt.Errorf("%w: topic %s has just changed; try again", ErrMirrored, t.Name)
			case follows(t, mirror):
				next := t.Clone()
				next.Mirror.State = assignment.Promoted
				draft.Put(next)
			}
		}
		return nil
	})
	return err
}

func checkNoneFollows(rows []*assignment.Topic) error {
	var names []string
	for _, t := range rows {
		if t.Mirror.Follows() {
			names = append(names, t.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	if more := len(names) - maxListedTopics; more > 0 {
		names = append(names[:maxListedTopics], fmt.Sprintf("and %d more", more))
	}
	return fmt.Errorf("%w: topics still follow the source (%s); promote or delete them first", ErrMirrored, strings.Join(names, ", "))
}

// checkPromoted fails unless the manifests of all partitions of a topic have stopped following.
func (s *Store) checkPromoted(ctx context.Context, t *assignment.Topic) error {
	for i := range t.Partitions {
		location := t.Partitions[i].Location()
		var state storage.MirrorState
		err := onVolume(ctx, s.options.Volumes, location.Volume, func(v *storage.Volume) error {
			dir, err := topicdir.OpenPartition(v, dirsOf(t), int32(i), storage.Epoch(location.Copy))
			if err != nil {
				return err
			}
			state, err = logtool.ReadMirrorState(dir)
			return errors.Join(err, dir.Close())
		})
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return fmt.Errorf("check that partition %s-%d is promoted: %w", t.Name, i, err)
		}
		if state.Following {
			return fmt.Errorf("%w: the leader of partition %s-%d has not promoted it yet; check that the partition is online, and try again",
				ErrMirrored, t.Name, i)
		}
	}
	return nil
}

// unlink removes the mirror from rows that passed checkPromoted, unless they have grown since.
func unlink(draft *assignment.Draft, checked []*assignment.Topic) {
	for _, t := range checked {
		if row, found := draft.Topic(t.ID); found && len(row.Partitions) == len(t.Partitions) {
			next := row.Clone()
			next.Mirror = assignment.Mirror{}
			draft.Put(next)
		}
	}
}

// outlivesMirror reports whether a topic was restored after the deletion of its mirror.
func (s *Store) outlivesMirror(t *assignment.Topic) bool {
	return t.State == assignment.Live && t.Mirror.State == assignment.Promoted && !s.hasMirror(t.Mirror.Name)
}

// unlinkRestored completes ForgetMirror for such topics. Run repeats it for those that are left.
func (s *Store) unlinkRestored(ctx context.Context, rows []*assignment.Topic) {
	rows = slices.DeleteFunc(rows, func(t *assignment.Topic) bool { return s.checkPromoted(ctx, t) != nil })
	if len(rows) == 0 {
		return
	}
	_, _ = s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		unlink(draft, rows)
		return nil
	})
}
