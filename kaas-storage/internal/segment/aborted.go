package segment

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"sort"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// AbortedTransaction is an aborted transaction in this partition. A read_committed consumer skips
// its batches.
type AbortedTransaction struct {
	ProducerID  int64
	FirstOffset int64 // of its first batch
	LastOffset  int64 // of its marker
	// LastStable is the last stable offset after its marker. Transactions that are aborted later
	// begin at or after it.
	LastStable int64
}

// AbortedEntrySize is that of Kafka's AbortedTxn: version 0 as int16, then producer id, first, last
// and last stable offset as int64.
const (
	AbortedEntrySize    = 34
	abortedEntryVersion = 0
)

// AbortedIndex lists the aborted transactions whose markers are in one segment, ascending by
// marker. The first ones are in its file, and the newest in memory until the recovery point moves.
// Unlike the other indexes it is required: without it, a consumer would read aborted records as
// committed.
type AbortedIndex struct {
	mu     sync.Mutex
	Stored int64 // how many entries the file holds
	Recent []AbortedTransaction
	after  int64 // offset after the last marker in the file; 0 unless this leadership wrote it

	checksum uint32 // of the entries in the file
	trust    AbortedTrust
}

// Add appends an entry in memory.
func (x *AbortedIndex) Add(a AbortedTransaction) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.Recent = append(x.Recent, a)
}

// Pending copies the entries below offset that are not in the file yet.
func (x *AbortedIndex) Pending(offset int64) []AbortedTransaction {
	x.mu.Lock()
	defer x.mu.Unlock()
	n := sort.Search(len(x.Recent), func(i int) bool { return x.Recent[i].LastOffset >= offset })
	return append([]AbortedTransaction(nil), x.Recent[:n]...)
}

// written drops what Pending returned, now that the file holds it.
func (x *AbortedIndex) written(n int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.Stored += int64(n)
	if n > 0 {
		x.after = x.Recent[n-1].LastOffset + 1
	}
	x.checksum = crc32.Update(x.checksum, logdir.Castagnoli, EncodeAborted(x.Recent[:n]))
	x.Recent = append([]AbortedTransaction(nil), x.Recent[n:]...)
}

// Count is the number of entries in the file.
func (x *AbortedIndex) Count() int64 {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.Stored
}

// view returns what the file holds and what it does not. It leaves the file out if all its markers
// are known to be below from, so that a consumer at the tail does not read it.
func (x *AbortedIndex) view(from int64) (stored int64, recent []AbortedTransaction) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.after > 0 && from >= x.after {
		return 0, x.Recent
	}
	return x.Stored, x.Recent // its elements never change
}

// EncodeAborted returns entries in the format of the index file.
func EncodeAborted(entries []AbortedTransaction) []byte {
	b := make([]byte, 0, len(entries)*AbortedEntrySize)
	for _, e := range entries {
		b = binary.BigEndian.AppendUint16(b, abortedEntryVersion)
		for _, field := range [...]int64{e.ProducerID, e.FirstOffset, e.LastOffset, e.LastStable} {
			b = binary.BigEndian.AppendUint64(b, uint64(field))
		}
	}
	return b
}

// DecodeAborted reads and checks the entry at the start of b.
func DecodeAborted(b []byte) (AbortedTransaction, error) {
	if version := binary.BigEndian.Uint16(b); version != abortedEntryVersion {
		return AbortedTransaction{}, fmt.Errorf("entry has version %d", version)
	}
	var fields [4]int64
	for i := range fields {
		fields[i] = int64(binary.BigEndian.Uint64(b[2+8*i:]))
	}
	a := AbortedTransaction{ProducerID: fields[0], FirstOffset: fields[1], LastOffset: fields[2], LastStable: fields[3]}
	if a.ProducerID < 0 || a.FirstOffset < 0 || a.LastOffset <= a.FirstOffset || a.LastStable < 0 || a.LastStable > a.LastOffset+1 {
		return AbortedTransaction{}, fmt.Errorf("impossible entry %+v", a)
	}
	return a, nil
}

// AbortedIn lists the aborted transactions that overlap the offsets [from, to), ordered by marker. It
// begins in the segment that holds from, because a marker follows the records that it ends. It stops
// at an entry which shows that all later transactions begin at or after to.
func AbortedIn(segments []*Segment, from, to int64) ([]AbortedTransaction, error) {
	var found []AbortedTransaction
	if from >= to {
		return found, nil
	}
	for i, s := range From(segments, from) {
		done := false
		err := s.VisitAborted(from, func(a AbortedTransaction) bool {
			if a.LastOffset >= from && a.FirstOffset < to {
				found = append(found, a)
			}
			done = a.LastStable >= to
			return !done
		})
		if i > 0 {
			s.Transactions.CloseUnused() // a long transaction can make this visit any number of segments
		}
		if err != nil || done {
			return found, err
		}
	}
	return found, nil
}

// VisitAborted calls visit for each entry whose marker is at from or behind, until it returns
// false.
func (s *Segment) VisitAborted(from int64, visit func(AbortedTransaction) bool) error {
	stored, recent := s.Aborted.view(from)
	if stored > 0 {
		more, err := s.visitStored(stored, from, visit)
		if err != nil || !more {
			return err
		}
	}
	for _, a := range recent {
		if a.LastOffset >= from && !visit(a) {
			return nil
		}
	}
	return nil
}

// abortedChunk is how many entries are read at once.
const abortedChunk = 120

func (s *Segment) visitStored(stored, from int64, visit func(AbortedTransaction) bool) (more bool, err error) {
	if err := s.VerifyAborted(); err != nil {
		return false, err
	}
	file, err := s.Transactions.Acquire()
	if err != nil {
		return false, s.WrapError("open transaction index", err)
	}
	defer s.Transactions.Release()
	buf := make([]byte, min(stored, abortedChunk)*AbortedEntrySize)
	read := func(at, n int64) ([]byte, error) {
		b := buf[:n*AbortedEntrySize]
		if got, err := file.ReadAt(b, at*AbortedEntrySize); got < len(b) {
			return nil, s.WrapError("read transaction index", logdir.OrUnexpectedEOF(err))
		}
		return b, nil
	}
	next := int64(sort.Search(int(stored), func(i int) bool {
		if err != nil {
			return true
		}
		b, readErr := read(int64(i), 1)
		if readErr != nil {
			err = readErr
			return true
		}
		entry, readErr := s.abortedEntry(b, int64(i))
		err = readErr
		return err != nil || entry.LastOffset >= from
	}))
	for ; err == nil && next < stored; next += abortedChunk {
		var chunk []byte
		if chunk, err = read(next, min(abortedChunk, stored-next)); err != nil {
			return false, err
		}
		for i := 0; i < len(chunk); i += AbortedEntrySize {
			entry, err := s.abortedEntry(chunk[i:], next+int64(i/AbortedEntrySize))
			if err != nil || !visit(entry) {
				return false, err
			}
		}
	}
	return err == nil, err
}

// abortedEntry decodes the entry of a number, whose marker must be in the segment.
func (s *Segment) abortedEntry(b []byte, number int64) (AbortedTransaction, error) {
	a, err := DecodeAborted(b)
	if err == nil && (a.LastOffset < s.Base || a.LastOffset >= s.End.Load()) {
		err = fmt.Errorf("marker at offset %d is not in the segment", a.LastOffset)
	}
	if err != nil {
		return a, &logdir.CorruptionError{Dir: s.Log.dir.Path(), File: s.Transactions.Name.String(), Offset: number * AbortedEntrySize, Cause: err.Error()}
	}
	return a, nil
}

func (s *Segment) lostAborted(at int64, cause string) error {
	return &logdir.CorruptionError{Dir: s.Log.dir.Path(), File: s.Transactions.Name.String(), Offset: at, Cause: cause}
}

// abortedSum lets a later leader check a transaction index, which has no checksum of its own.
// Without it, a lost file or a wrong bit would show aborted records to read_committed consumers.
// Earlier releases ignore it, and leave it out of their manifests.
type abortedSum struct {
	Entries  int64   `json:"entries"`
	Checksum *uint32 `json:"crc,omitempty"` // CRC-32C of the entries; nil until a file of an earlier release is read
}

// AbortedSums are by the name of the index file. Unless the map is nil, an index without a sum is
// known to be empty.
type AbortedSums map[string]abortedSum

// Add describes the transaction indexes as they are once they hold the entries below end.
func (sums AbortedSums) Add(segments []*Segment, end int64) AbortedSums {
	for _, s := range segments {
		if sum := s.Aborted.sum(end); sum.Entries > 0 {
			sums[s.Transactions.Name.String()] = sum
		}
	}
	return sums
}

func (x *AbortedIndex) sum(end int64) abortedSum {
	pending := x.Pending(end)
	x.mu.Lock()
	defer x.mu.Unlock()
	sum := abortedSum{Entries: x.Stored + int64(len(pending))}
	if x.trust != ChecksumUnknown {
		sum.Checksum = new(crc32.Update(x.checksum, logdir.Castagnoli, EncodeAborted(pending)))
	}
	return sum
}

// AbortedTrust says what is known of the entries in an index file.
type AbortedTrust uint8

// The states of an index file's checksum.
const (
	ChecksumVerified AbortedTrust = iota // this leadership wrote them, or has read them all
	ChecksumExpected
	ChecksumUnknown
)

// Expect compares an inherited index with the manifest, without a file call.
func (sums AbortedSums) Expect(s *Segment) error {
	x := &s.Aborted
	sum := sums[s.Transactions.Name.String()]
	switch {
	case x.Stored < sum.Entries:
		return s.lostAborted(x.Stored*AbortedEntrySize, fmt.Sprintf("%d entries of %d that were durable", x.Stored, sum.Entries))
	case x.Stored == sum.Entries && sum.Checksum != nil:
		x.trust = ChecksumExpected
		x.checksum = *sum.Checksum
	case x.Stored > 0:
		x.trust = ChecksumUnknown
	}
	return nil
}

// Names lists the index files that have a sum, in order.
func (sums AbortedSums) Names() (names []logdir.SegmentName) {
	for _, text := range slices.Sorted(maps.Keys(sums)) {
		if name, valid := logdir.ParseSegment(text); valid {
			names = append(names, name)
		}
	}
	return names
}

// VerifyAborted reads an inherited index once, before its first use.
func (s *Segment) VerifyAborted() error {
	x := &s.Aborted
	x.mu.Lock()
	trust, expected := x.trust, x.checksum
	var data []byte
	if trust != ChecksumVerified {
		data = make([]byte, x.Stored*AbortedEntrySize)
	}
	x.mu.Unlock()
	if trust == ChecksumVerified {
		return nil
	}
	if err := s.Transactions.ReadFull(data, 0); err != nil {
		return err
	}
	found := crc32.Checksum(data, logdir.Castagnoli)
	if trust == ChecksumExpected && found != expected {
		return s.lostAborted(-1, "the checksum of the transaction index is wrong")
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.trust = ChecksumVerified
	x.checksum = found
	return nil
}
