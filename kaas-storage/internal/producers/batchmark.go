package producers

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// lostSequence is the first sequence of no valid batch.
const lostSequence = -1

// Byte positions in the header of a batch.
const (
	checksumFrom    = 21
	baseTimestampAt = 27
)

// BatchMark identifies one appended batch, so that a retry of it can be distinguished from a new
// one.
type BatchMark struct {
	FirstSequence int32 `json:"s"` // lostSequence if a repair has given up the batch
	LastSequence  int32 `json:"e"`
	BaseOffset    int64 `json:"b"`
	LastOffset    int64 `json:"o"`
	Timestamp     int64 `json:"t"` // the largest one
	// CRC is the checksum of the batch as it was stored, or 0 if that is unknown. Earlier releases
	// ignore it, and drop it with their first manifest.
	CRC uint32 `json:"c,omitempty"`
}

// Matches reports whether the checksum proves that b has the records of the marked batch. That
// needs no read, and outlasts compaction and retention. The timestamps may all have moved by the
// same amount, as in a retry of KafkaJS. If the result is false, the records may still be equal.
func (m BatchMark) Matches(b batch.Batch) bool {
	return m.sameBytes(b) || m.matchesWith(b, func(header batch.Batch) {
		base := b.BaseTimestamp() + m.Timestamp - b.MaxTimestamp()
		binary.BigEndian.PutUint64(header[baseTimestampAt:], uint64(base))
		header.SetMaxTimestamp(m.Timestamp)
	})
}

// sameBytes reports whether b is the marked batch as its producer sent it, before the log may have
// given it a LogAppendTime.
func (m BatchMark) sameBytes(b batch.Batch) bool {
	if m.CRC != 0 && m.CRC == b.CRC() {
		return true
	}
	return m.matchesWith(b, func(header batch.Batch) { header.StampAppendTime(m.Timestamp) })
}

// matchesWith reports whether b would have the mark's checksum after a change of its header.
func (m BatchMark) matchesWith(b batch.Batch, change func(header batch.Batch)) bool {
	if m.CRC == 0 {
		return false
	}
	header := [batch.HeaderSize]byte(b)
	change(header[:])
	table := crc32.MakeTable(crc32.Castagnoli)
	sum := crc32.Checksum(header[checksumFrom:], table)
	return crc32.Update(sum, table, b[batch.HeaderSize:]) == m.CRC
}
