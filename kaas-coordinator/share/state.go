package share

import (
	"errors"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// Why a load or a write is refused. Clients never see these errors.
var (
	// ErrNoState asks the leader to repeat its load with a start offset.
	ErrNoState = errors.New("share-partition has no state")
	// ErrNotSubscribed refuses to create state for a topic that the group does not consume.
	ErrNotSubscribed = errors.New("no member of the share group subscribes to the topic")
	// ErrFenced tells the leader to drop its copy.
	ErrFenced = errors.New("share-partition was reset, deleted or loaded by another leader")
	// ErrInvalidState means that ranges overlap, are out of order, or are out of bounds.
	ErrInvalidState = errors.New("state of the share-partition is not valid")
)

const (
	// NoStart is the start offset of a load that must not create state.
	NoStart int64 = -1
	// NoLeaderEpoch stands for a load or write that has not happened.
	NoLeaderEpoch int32 = -1
)

// Partition names a partition. A recreated topic has another id, and so starts without state.
type Partition struct {
	Topic     string
	TopicID   uuid.UUID
	Partition int32
}

// State is what is stored of a share-partition.
type State struct {
	Progress
	// Epoch is the state epoch: the slot's offset of the last load or reset. It never repeats.
	Epoch int64
	// Sequence is the number of the last write in this state epoch, or 0.
	Sequence int64
	// LoadedBy is the leader epoch of the last load.
	LoadedBy int32
	// WrittenBy is the leader epoch whose log Progress refers to. A reset sets NoLeaderEpoch.
	WrittenBy int32
	// Imported is the snapshot of another cluster that the start offset was imported from. A load or
	// a reset clears it.
	Imported offset.Snapshot
	// InitialPartitions is the topic's partition count when the group first had state of it, or 0 if
	// that is unknown. Partitions that are added later start at offset 0.
	InitialPartitions int32
}

// Load asks for the state of a share-partition, and fences the writes of earlier loads.
type Load struct {
	Partition   Partition
	LeaderEpoch int32
	// Start is the start offset if there is no state yet, or NoStart.
	Start int64
}

// Loaded is the result of a Load.
type Loaded struct {
	State State
	Err   error
}

// Apply returns the state to store, with a new state epoch. stored is nil if there is none.
// It fails with ErrNoState or ErrFenced.
func (l Load) Apply(stored *State, epoch int64) (State, error) {
	next := State{Epoch: epoch, LoadedBy: l.LeaderEpoch}
	switch {
	case stored == nil && l.Start < 0:
		return State{}, ErrNoState
	case stored == nil:
		next.End, next.WrittenBy = l.Start, l.LeaderEpoch
	case l.LeaderEpoch < stored.LoadedBy:
		return State{}, ErrFenced
	default:
		next.Progress, next.WrittenBy = stored.Progress, stored.WrittenBy
	}
	return next, nil
}

// Write replaces the progress of a share-partition. With Sequence 0 it only checks the state epoch.
type Write struct {
	Partition Partition
	Epoch     int64
	Sequence  int64
	Progress  Progress
}

// Apply returns the state after the write, and whether it must be stored: a late or repeated write
// changes nothing. stored is nil if there is none. It fails with ErrFenced or ErrInvalidState.
func (w Write) Apply(stored *State) (next State, changed bool, err error) {
	if stored == nil || stored.Epoch != w.Epoch {
		return State{}, false, ErrFenced
	}
	if w.Sequence <= stored.Sequence {
		return *stored, false, nil
	}
	if err := w.Progress.validate(); err != nil {
		return State{}, false, err
	}
	next = *stored
	next.Progress, next.Sequence, next.WrittenBy = w.Progress, w.Sequence, stored.LoadedBy
	return next, true, nil
}

// Reset returns the state that delivers every record from start on, with a new state epoch. stored
// is nil if there is none. Replaced leaders stay fenced.
func Reset(stored *State, start, epoch int64) State {
	next := State{Progress: Progress{End: max(0, start)}, Epoch: epoch, LoadedBy: NoLeaderEpoch, WrittenBy: NoLeaderEpoch}
	if stored != nil {
		next.LoadedBy = stored.LoadedBy
	}
	return next
}
