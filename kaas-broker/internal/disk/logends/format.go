package logends

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"regexp"
	"strconv"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// dirName is the directory of the files, in the cluster directory.
const dirName = "log_ends"

// ProducerIDs is the key of no log. Its offset is above the producer ids that have been allocated, so that
// an older copy of their counter is noticed too.
var ProducerIDs = assignment.Key{Topic: uuid.Nil, Partition: -1}

// The version is in a file's name, so that no damaged byte costs more than one entry.
var namePattern = regexp.MustCompile(`^v1\.(-?\d+)\.[A-Z2-7]+$`)

func newName(node int32) string { return fmt.Sprintf("v1.%d.%s", node, rand.Text()) }

// nodeOf returns the broker that has written a file of this version.
func nodeOf(name string) (node int32, known bool) {
	match := namePattern.FindStringSubmatch(name)
	if match == nil {
		return 0, false
	}
	number, err := strconv.ParseInt(match[1], 10, 32)
	return int32(number), err == nil
}

// The positions of an entry's big-endian fields, after the topic id.
const (
	partitionAt = 16
	epochAt     = 20
	offsetAt    = 24
	startAt     = 32
	checksumAt  = 40
	entrySize   = 44
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// table has the latest end of each partition.
type table map[assignment.Key]storage.LogEnd

func (t table) raise(k assignment.Key, end storage.LogEnd) {
	if end.After(t[k]) {
		t[k] = end
	}
}

func (t table) merge(other table) {
	for k, end := range other {
		t.raise(k, end)
	}
}

func (t table) encode() []byte {
	data := make([]byte, 0, len(t)*entrySize)
	for k, end := range t {
		start := len(data)
		data = append(data, k.Topic[:]...)
		data = binary.BigEndian.AppendUint32(data, uint32(k.Partition))
		data = binary.BigEndian.AppendUint32(data, uint32(end.Epoch))
		data = binary.BigEndian.AppendUint64(data, uint64(end.Offset))
		data = binary.BigEndian.AppendUint64(data, uint64(end.Start))
		data = binary.BigEndian.AppendUint32(data, crc32.Checksum(data[start:], castagnoli))
	}
	return data
}

// decode returns the valid entries, and the number of bytes before the first invalid one. That one may
// only be unfinished, so a later read must begin with it.
func decode(data []byte) (ends table, settled int) {
	ends = table{}
	for at := 0; at+entrySize <= len(data); at += entrySize {
		k, end, valid := decodeEntry(data[at : at+entrySize])
		if !valid {
			continue
		}
		ends.raise(k, end)
		if settled == at {
			settled += entrySize
		}
	}
	return ends, settled
}

func decodeEntry(entry []byte) (k assignment.Key, end storage.LogEnd, valid bool) {
	k.Topic = uuid.UUID(entry[:partitionAt])
	k.Partition = int32(binary.BigEndian.Uint32(entry[partitionAt:]))
	end.Epoch = storage.Epoch(binary.BigEndian.Uint32(entry[epochAt:]))
	end.Offset = int64(binary.BigEndian.Uint64(entry[offsetAt:]))
	end.Start = int64(binary.BigEndian.Uint64(entry[startAt:]))
	intact := crc32.Checksum(entry[:checksumAt], castagnoli) == binary.BigEndian.Uint32(entry[checksumAt:])
	possible := end.Epoch >= 0 && end.Epoch < math.MaxInt32 && end.Offset >= 0 && end.Start >= 0
	return k, end, intact && possible
}
