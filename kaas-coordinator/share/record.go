package share

import (
	"encoding/json"
	"fmt"
	"math"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

type jsonState struct {
	Version   int   `json:"version"`
	Epoch     int64 `json:"epoch"`
	Sequence  int64 `json:"sequence"`
	LoadedBy  int32 `json:"loaded_by"`
	WrittenBy int32 `json:"written_by"`
	End       int64 `json:"end"`
	// Each range is its distance from the previous one, its length and its delivery count. Every
	// write stores all ranges, and these numbers are much shorter than offsets.
	Unfinished [][3]int64 `json:"unfinished,omitempty"`
	// Earlier releases ignore these two.
	ImportEpoch   int32 `json:"import_epoch,omitempty"`
	ImportCounter int64 `json:"import_counter,omitempty"`
	// v0.0.4 ignores this field, and drops it at its next write.
	InitialPartitions int32 `json:"initial_partitions,omitempty"`
	// v0.0.6 ignores these two, and drops them at its next write.
	LettersWritten int64 `json:"letters_written,omitempty"`
	LettersDropped int64 `json:"letters_dropped,omitempty"`
}

// AppendJSON appends the value of a record.
func (s State) AppendJSON(b []byte) []byte {
	value := jsonState{
		Version: slot.Version, Epoch: s.Epoch, Sequence: s.Sequence, LoadedBy: s.LoadedBy, WrittenBy: s.WrittenBy,
		End: s.End, Unfinished: make([][3]int64, len(s.Unfinished)), ImportEpoch: s.Imported.Epoch, ImportCounter: s.Imported.Counter,
		InitialPartitions: s.InitialPartitions, LettersWritten: s.DeadLetters.Written, LettersDropped: s.DeadLetters.Dropped,
	}
	next := int64(0)
	for i, r := range s.Unfinished {
		value.Unfinished[i] = [3]int64{r.First - next, r.Last - r.First + 1, int64(r.Deliveries)}
		next = r.Last + 1
	}
	encoded, _ := json.Marshal(value) // integers always encode
	return append(b, encoded...)
}

// Decode reads the value of a record. An unknown version is a *slot.VersionError.
func Decode(kind slot.Kind, value []byte) (State, error) {
	var read jsonState
	if err := json.Unmarshal(value, &read); err != nil {
		return State{}, fmt.Errorf("%s: %w", kind, err)
	}
	if err := slot.CheckVersion(kind, read.Version); err != nil {
		return State{}, err
	}
	s := State{Epoch: read.Epoch, Sequence: read.Sequence, LoadedBy: read.LoadedBy, WrittenBy: read.WrittenBy}
	s.End, s.Imported.Epoch, s.Imported.Counter = read.End, read.ImportEpoch, read.ImportCounter
	s.InitialPartitions, s.DeadLetters = read.InitialPartitions, DeadLetters{Written: read.LettersWritten, Dropped: read.LettersDropped}
	next := int64(0)
	for _, r := range read.Unfinished {
		if r[2] < 0 || r[2] > math.MaxInt16 {
			return State{}, fmt.Errorf("%s: %w: delivery count %d", kind, ErrInvalidState, r[2])
		}
		first := next + r[0]
		next = first + r[1]
		s.Unfinished = append(s.Unfinished, Range{First: first, Last: next - 1, Deliveries: int16(r[2])})
	}
	if err := s.validate(); err != nil {
		return State{}, fmt.Errorf("%s: %w", kind, err)
	}
	return s, nil
}
