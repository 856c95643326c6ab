package offset

import (
	"encoding/json"
	"fmt"

	"github.com/google/uuid"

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
