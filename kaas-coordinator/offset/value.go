package offset

import (
	"encoding/json"
	"fmt"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/jsonscan"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// maxOthers is how many displaced offsets a key keeps.
const maxOthers = 8

// value is what an offset record holds. Its key has only the topic's name, which a deleted topic
// shares with its successors, so the value has an offset for each topic id.
type value struct {
	Committed // the latest write
	// others are the offsets of other ids, newest first. v0.0.7 ignores them, and drops them with
	// its next commit. The slice is never modified.
	others []Committed
}

// valueOf takes at least one offset, newest first.
func valueOf(all []Committed) value {
	return value{all[0], append([]Committed(nil), all[1:min(len(all), 1+maxOthers)]...)}
}

func (v value) all() []Committed { return append([]Committed{v.Committed}, v.others...) }

func (v value) of(id uuid.UUID) (Committed, bool) {
	if v.isOf(id) {
		return v.Committed, true
	}
	for _, c := range v.others {
		if c.isOf(id) {
			return c, true
		}
	}
	return Committed{}, false
}

// with returns the value with c as its latest write. The zero value has no id, and is replaced.
func (v value) with(c Committed) value {
	if v.TopicID == c.TopicID || v.TopicID == uuid.Nil {
		return value{c, v.others}
	}
	all := []Committed{c}
	for _, old := range v.all() {
		if !old.isOf(c.TopicID) {
			all = append(all, old)
		}
	}
	return valueOf(all)
}

// usualValueBytes is enough for most encoded offsets, without their metadata.
const usualValueBytes = 160

// record is the only encoder of offset records.
func (v value) record(group string, at Partition) slot.Record {
	b := v.AppendJSON(make([]byte, 0, usualValueBytes+len(v.Metadata)))
	if len(v.others) > 0 {
		b = append(b[:len(b)-1], `,"others":[`...)
		for _, c := range v.others {
			b = append(c.AppendJSON(b), ',')
		}
		b = append(b[:len(b)-1], `]}`...)
	}
	return slot.Record{Key: slot.OffsetKey(group, at.Topic, at.Partition), Value: b}
}

func decodeValue(kind slot.Kind, encoded []byte) (value, error) {
	if c, written := decodeWritten(encoded); written {
		return value{Committed: c}, nil
	}
	var read struct {
		jsonCommitted
		Others []jsonCommitted `json:"others"`
	}
	if err := json.Unmarshal(encoded, &read); err != nil {
		return value{}, fmt.Errorf("%s: %w", kind, err)
	}
	if err := slot.CheckVersion(kind, read.Version); err != nil {
		return value{}, err
	}
	v := value{Committed: read.committed()}
	for _, other := range read.Others {
		v.others = append(v.others, other.committed())
	}
	return v, nil
}

// decodeWritten reads a value as Committed.AppendJSON writes it, and reports false for other forms.
func decodeWritten(encoded []byte) (Committed, bool) {
	s := jsonscan.New(encoded)
	version := s.Number(`{"version":`, 32)
	c := Committed{
		Offset: s.Number(`,"offset":`, 64), LeaderEpoch: int32(s.Number(`,"leader_epoch":`, 32)),
		CommitTime: s.Number(`,"time":`, 64), Order: s.Number(`,"order":`, 64), ExpireTime: Never,
	}
	var err error
	if field := `,"expires":`; s.Has(field) {
		c.ExpireTime = s.Number(field, 64)
	}
	if field := `,"topic_id":"`; s.Has(field) {
		c.TopicID, err = uuid.ParseBytes(s.Text(field))
	}
	if field := `,"import_epoch":`; s.Has(field) {
		c.Imported = Snapshot{Epoch: int32(s.Number(field, 32)), Counter: s.Number(`,"import_counter":`, 64)}
	}
	if field := `,"metadata":"`; s.Has(field) {
		c.Metadata = string(s.Text(field))
	}
	return c, s.End() && version == slot.Version && err == nil
}
