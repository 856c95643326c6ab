package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
)

// An entry on disk, big-endian:
//
//	uint32  length of the body
//	uint32  CRC-32C of the body
//	body:
//	uint8   version
//	int32   leader epoch
//	int64   offset after the last record
//	uint32  bytes of the same commit before this entry
//	uint16  length of the partition's path
//	        the path, then the record batches
const (
	entryVersion = 1
	headerSize   = 8
	fixedSize    = 19 // of the body before the path

	checksumAt = 4 // in the header

	// These are positions in the body.
	epochAt        = 1
	endAt          = 5
	commitOffsetAt = 13
	pathLengthAt   = 17

	// MaxBatchBytes is the most that one entry holds. It bounds the memory that a damaged length can
	// claim.
	MaxBatchBytes = 4 << 20
	maxBodySize   = fixedSize + math.MaxUint16 + MaxBatchBytes
)

var (
	// ErrFutureVersion is returned for an intact entry that a later release wrote.
	ErrFutureVersion = errors.New("journal entry has a later version")

	errInvalid   = errors.New("invalid journal entry")
	errTruncated = errors.New("truncated journal entry")

	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Entry is consecutive batches of one partition, from one call of Writer.Append.
type Entry struct {
	Partition string // path of the partition's directory, relative to the parent of Dir
	Epoch     int32  // of the leader that appended the batches
	End       int64  // offset after the last record
	Batches   []byte
	// CommitOffset is how many bytes of the same commit precede the entry. Writer.Append sets it.
	// It lets a reader tell a torn write from damage: a crash tears only the last commit, so
	// invalid bytes are damage if an intact entry after them belongs to a commit that began later.
	CommitOffset uint32
}

// appendEntry encodes e, with batches in place of e.Batches, which only parseEntry fills in.
func appendEntry(out []byte, e Entry, batches [][]byte) []byte {
	start := len(out)
	out = append(out, make([]byte, headerSize)...)
	out = append(out, entryVersion)
	out = binary.BigEndian.AppendUint32(out, uint32(e.Epoch))
	out = binary.BigEndian.AppendUint64(out, uint64(e.End))
	out = binary.BigEndian.AppendUint32(out, e.CommitOffset)
	out = binary.BigEndian.AppendUint16(out, uint16(len(e.Partition)))
	out = append(out, e.Partition...)
	for _, b := range batches {
		out = append(out, b...)
	}
	body := out[start+headerSize:]
	binary.BigEndian.PutUint32(out[start:], uint32(len(body)))
	binary.BigEndian.PutUint32(out[start+checksumAt:], crc32.Checksum(body, castagnoli))
	return out
}

// parseEntry decodes the entry at the start of data, which e.Batches points into. The meaning of
// size depends on the error:
//
//   - Without an error, it is the length of the entry, including its header.
//   - With errTruncated, it is the number of bytes that the next attempt needs.
//   - With errInvalid for a wrong checksum, it is the length that the entry claims.
//   - Otherwise it is 0.
func parseEntry(data []byte) (e Entry, size int, err error) {
	if len(data) < headerSize {
		return Entry{}, headerSize, errTruncated
	}
	length := binary.BigEndian.Uint32(data)
	if length == 0 || length > maxBodySize {
		return Entry{}, 0, errInvalid
	}
	size = headerSize + int(length)
	if len(data) < size {
		return Entry{}, size, errTruncated
	}
	if !hasChecksum(data[:size]) {
		return Entry{}, size, errInvalid
	}
	if e, err = parseBody(data[headerSize:size]); err != nil {
		return Entry{}, 0, err
	}
	return e, size, nil
}

// parseBody decodes a body that is not empty, and whose checksum is right.
func parseBody(body []byte) (Entry, error) {
	switch {
	case body[0] > entryVersion:
		return Entry{}, fmt.Errorf("%w: %d, this software knows %d", ErrFutureVersion, body[0], entryVersion)
	case body[0] != entryVersion || len(body) < fixedSize:
		return Entry{}, errInvalid
	}
	pathEnd := fixedSize + int(binary.BigEndian.Uint16(body[pathLengthAt:]))
	if pathEnd > len(body) {
		return Entry{}, errInvalid
	}
	return Entry{
		Partition: string(body[fixedSize:pathEnd]),
		Epoch:     int32(binary.BigEndian.Uint32(body[epochAt:])),
		End:       int64(binary.BigEndian.Uint64(body[endAt:])),
		Batches:   body[pathEnd:],

		CommitOffset: binary.BigEndian.Uint32(body[commitOffsetAt:]),
	}, nil
}
