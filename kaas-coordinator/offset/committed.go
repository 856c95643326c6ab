package offset

import (
	"strconv"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Partition names a partition of a topic.
type Partition struct {
	Topic     string
	Partition int32
}

// Committed is one offset with what came along.
type Committed struct {
	Offset      int64
	LeaderEpoch int32 // of the record before; -1 when the client sent none
	Metadata    string
	TopicID     uuid.UUID // uuid.Nil when not known
	CommitTime  int64     // ms since 1970
	ExpireTime  int64     // ms since 1970; -1 for the broker's retention (OffsetCommit v2 to v4 set it)
	// Order is where in the slot's log the offset was first written. Of a plain commit and one of a
	// transaction the later counts, whenever the transaction ends. It stays when trimming moves the
	// record.
	Order int64
	// Imported is the snapshot that the offset was imported from; zero if a client committed it.
	Imported Snapshot
}

// Never is the ExpireTime of offsets that the broker's retention governs.
const Never int64 = -1

// AppendJSON appends the value of a pending record. [Offsets.CommitRecord] encodes a commit, with
// the offsets of other topic ids.
func (c Committed) AppendJSON(b []byte) []byte {
	b = strconv.AppendInt(append(b, `{"version":`...), slot.Version, 10)
	b = strconv.AppendInt(append(b, `,"offset":`...), c.Offset, 10)
	b = strconv.AppendInt(append(b, `,"leader_epoch":`...), int64(c.LeaderEpoch), 10)
	b = strconv.AppendInt(append(b, `,"time":`...), c.CommitTime, 10)
	b = strconv.AppendInt(append(b, `,"order":`...), c.Order, 10)
	if c.ExpireTime != Never {
		b = strconv.AppendInt(append(b, `,"expires":`...), c.ExpireTime, 10)
	}
	if c.TopicID != uuid.Nil {
		text, _ := c.TopicID.MarshalText() // never fails
		b = append(append(append(b, `,"topic_id":"`...), text...), '"')
	}
	if c.Imported != (Snapshot{}) {
		b = strconv.AppendInt(append(b, `,"import_epoch":`...), int64(c.Imported.Epoch), 10)
		b = strconv.AppendInt(append(b, `,"import_counter":`...), c.Imported.Counter, 10)
	}
	if c.Metadata != "" {
		b = slot.AppendString(append(b, `,"metadata":`...), c.Metadata)
	}
	return append(b, '}')
}

// jsonCommitted is a value as it is read.
type jsonCommitted struct {
	Version     int       `json:"version"`
	Offset      int64     `json:"offset"`
	LeaderEpoch int32     `json:"leader_epoch"`
	Time        int64     `json:"time"`
	Order       int64     `json:"order"`
	Expires     *int64    `json:"expires"`
	TopicID     uuid.UUID `json:"topic_id"`
	Metadata    string    `json:"metadata"`

	ImportEpoch   int32 `json:"import_epoch"`
	ImportCounter int64 `json:"import_counter"`
}

func (j jsonCommitted) committed() Committed {
	c := Committed{
		Offset: j.Offset, LeaderEpoch: j.LeaderEpoch, Metadata: j.Metadata, TopicID: j.TopicID,
		CommitTime: j.Time, ExpireTime: Never, Order: j.Order,
		Imported: Snapshot{Epoch: j.ImportEpoch, Counter: j.ImportCounter},
	}
	if j.Expires != nil {
		c.ExpireTime = *j.Expires
	}
	return c
}

// isOf reports whether the offset is one of the topic with this id, and not of an earlier topic of its name. An id that is not known fits all.
func (c Committed) isOf(id uuid.UUID) bool {
	return c.TopicID == id || c.TopicID == uuid.Nil || id == uuid.Nil
}
