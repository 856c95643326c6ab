package coordinator

import (
	"fmt"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/sharegroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// replayedShares gathers the records of one share group.
type replayedShares struct {
	members sharegroup.Stored
	states  shareStates
	// replaced means that a group of another type has used the id since. That is possible only if a
	// repair has lost this group's deletion.
	replaced bool
}

// applyShares takes a record of a share group.
func (r *replayed) applyShares(record slot.Record) (err error) {
	s := r.shares[record.Key.ID]
	if s == nil {
		s = &replayedShares{members: sharegroup.Stored{}, states: shareStates{}}
		r.shares[record.Key.ID] = s
	}
	if record.Key.Kind == slot.KindSharePartition {
		err = s.applyState(record)
	} else {
		err = s.members.Apply(record)
	}
	if len(s.members)+len(s.states) == 0 {
		delete(r.shares, record.Key.ID)
	}
	return err
}

func (s *replayedShares) applyState(record slot.Record) error {
	id, err := uuid.Parse(record.Key.Name)
	if err != nil {
		return fmt.Errorf("%s: topic id: %w", record.Key.Kind, err)
	}
	p := share.Partition{Topic: record.Key.Topic, TopicID: id, Partition: record.Key.Partition}
	if record.Value == nil {
		delete(s.states, p)
		return nil
	}
	state, err := share.Decode(record.Key.Kind, record.Value)
	s.states[p] = &state
	return err
}

// sharesOf returns the share group that has the group id of a key, or nil.
func (r *replayed) sharesOf(key slot.Key) *replayedShares {
	if key.Kind == slot.KindTransaction || key.Kind == slot.KindMarker {
		return nil
	}
	return r.shares[key.ID]
}

// isReplaced reports whether a key belongs to the earlier of a share group and another group with
// the same id.
func (r *replayed) isReplaced(key slot.Key) bool {
	s := r.sharesOf(key)
	return s != nil && s.replaced == key.Kind.IsShare()
}

// checkShares refuses a share group whose id also has records of another type.
func (r *replayed) checkShares() error {
	for id := range r.shares {
		_, classic := r.groups[id]
		if classic || r.consumers[id] != nil || r.streams[id] != nil || r.offsets[id] != nil && !r.offsets[id].IsEmpty() {
			return fmt.Errorf("share group %q has records of another group type: %w", id, slot.ErrCorrupt)
		}
	}
	return nil
}
