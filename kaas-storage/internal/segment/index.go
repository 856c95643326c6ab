package segment

import (
	"encoding/binary"
	"fmt"
	"math"
	"sort"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// IndexState says how much of a segment's files was valid at one moment. Later index entries are
// not read, because a crash may have torn them, or a fenced leader may have written them.
type IndexState struct {
	ValidBytes    int64 `json:"validBytes"`
	OffsetEntries int64 `json:"offsetEntries"`
	TimeEntries   int64 `json:"timeEntries"`
	// AbortedEntries are needed, not only useful: a new leader that finds fewer stops.
	AbortedEntries int64 `json:"abortedEntries,omitempty"`
}

// Possible reports whether no count is negative.
func (i IndexState) Possible() bool {
	return i.ValidBytes >= 0 && i.OffsetEntries >= 0 && i.TimeEntries >= 0 && i.AbortedEntries >= 0
}

// Sizes of the entries, as Kafka's OffsetIndex and TimeIndex have them.
const (
	OffsetEntrySize = 8  // last offset of a batch relative to the base, its position; two big-endian uint32
	TimeEntrySize   = 12 // largest timestamp so far as big-endian int64, last offset of its batch relative to the base
)

// OffsetEntry says that the batch that ends with offset base+relative begins at position.
type OffsetEntry struct {
	Relative uint32
	Position uint32
}

// TimeEntry says that no record up to offset base+relative is newer than timestamp, and that one of
// that batch has it.
type TimeEntry struct {
	Timestamp int64
	Relative  uint32
}

// SparseIndex finds positions by offset, and offsets by timestamp, in one segment. The first
// entries are in its two files, the newest in memory until the recovery point moves: the indexes
// are rebuilt from the log after a crash, so the commit path never waits for them. Lookups may run
// beside appends.
type SparseIndex struct {
	mu        sync.Mutex
	stored    IndexState // how many entries the files hold
	inherited IndexState // how many they may hold, while a file is not measured; see measure
	offsets   []OffsetEntry
	times     []TimeEntry
	sinceLast int64 // bytes of log since the last entry
	newest    TimeEntry
	anyTime   bool
	lastTime  int64 // timestamp of the newest entry that was added
	anyAdded  bool
	confirmed bool // newest was read from the log
	timeCheck timeCheck
}

// add notes a batch before it is written at position. interval is the distance in bytes between
// entries.
func (x *SparseIndex) add(entry OffsetEntry, timestamp, size int64, interval int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.timeCheck.verified = true
	if !x.anyTime || timestamp > x.newest.Timestamp {
		x.newest = TimeEntry{timestamp, entry.Relative}
		x.anyTime = true
		x.confirmed = true
	}
	if x.sinceLast > int64(interval) {
		x.offsets = append(x.offsets, entry)
		x.addTimeLocked()
		x.sinceLast = 0
	}
	x.sinceLast += size
}

// addTimeLocked stores the newest timestamp unless it is there already.
func (x *SparseIndex) addTimeLocked() {
	if !x.anyTime || (x.anyAdded && x.lastTime >= x.newest.Timestamp) {
		return
	}
	x.times = append(x.times, x.newest)
	x.timeCheck.add(x.newest)
	x.lastTime = x.newest.Timestamp
	x.anyAdded = true
}

// Mark adds an entry for the largest timestamp so far. A reader that has only the entries would
// otherwise take the batches after the last one for older than they are.
func (x *SparseIndex) Mark() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.addTimeLocked()
}

// Pending copies the entries below relative that are not in the files yet.
func (x *SparseIndex) Pending(relative int64) (offsets []OffsetEntry, times []TimeEntry) {
	x.mu.Lock()
	defer x.mu.Unlock()
	o := sort.Search(len(x.offsets), func(i int) bool { return int64(x.offsets[i].Relative) >= relative })
	t := sort.Search(len(x.times), func(i int) bool { return int64(x.times[i].Relative) >= relative })
	return append(offsets, x.offsets[:o]...), append(times, x.times[:t]...)
}

// written drops what Pending returned, now that the files hold it.
func (x *SparseIndex) written(offsets, times int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.stored.OffsetEntries += int64(offsets)
	x.stored.TimeEntries += int64(times)
	x.offsets = append([]OffsetEntry(nil), x.offsets[offsets:]...)
	x.times = append([]TimeEntry(nil), x.times[times:]...)
}

// Counts returns how many entries the two files hold.
func (x *SparseIndex) Counts() IndexState {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.stored
}

// storedOffsets returns how many entries of the offset index can be read. Without the rest of an
// inherited one, a search scans more of the log.
func (x *SparseIndex) storedOffsets(file *File) (int64, error) {
	return x.measure(file, &x.stored.OffsetEntries, &x.inherited.OffsetEntries, func(bytes, limit int64) int64 {
		return min(bytes/OffsetEntrySize, limit)
	})
}

// storedTimes returns how many entries of the time index can be read.
func (x *SparseIndex) storedTimes(file *File) (int64, error) {
	return x.measure(file, &x.stored.TimeEntries, &x.inherited.TimeEntries, func(bytes, limit int64) int64 {
		found := bytes / TimeEntrySize
		if limit != math.MaxInt64 && found < limit {
			return 0 // the last entry has the largest timestamp; without it the others would hide newer records
		}
		return min(found, limit)
	})
}

// measure returns *stored. At the first use of an inherited file, it sets that from the file's size
// and clears *limit. A takeover leaves this to the readers, because most indexes are never read. Both
// pointers are to fields of x.
func (x *SparseIndex) measure(handle *File, stored, limit *int64, entries func(bytes, limit int64) int64) (int64, error) {
	x.mu.Lock()
	count, most := *stored, *limit
	x.mu.Unlock()
	if most == 0 {
		return count, nil
	}
	file, err := handle.Acquire()
	if err != nil {
		return 0, err
	}
	defer handle.Release()
	bytes, err := file.Size()
	if err != nil {
		return 0, err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if *limit != 0 {
		*stored = entries(bytes, most)
		*limit = 0
	}
	return *stored, nil
}

// atOrBefore returns the last entry for a batch that ends at or before base+relative.
func (x *SparseIndex) atOrBefore(relative uint32, file *File) (OffsetEntry, bool, error) {
	x.mu.Lock()
	i := sort.Search(len(x.offsets), func(i int) bool { return x.offsets[i].Relative > relative })
	if i > 0 {
		defer x.mu.Unlock()
		return x.offsets[i-1], true, nil
	}
	x.mu.Unlock()
	stored, err := x.storedOffsets(file)
	if err != nil {
		return OffsetEntry{}, false, err
	}
	return searchFile(stored, OffsetEntrySize, file, DecodeOffsetEntry, func(e OffsetEntry) bool { return e.Relative <= relative })
}

// before returns the last entry whose timestamp is below ms: no record up to its offset can match a
// search for ms.
func (x *SparseIndex) before(ms int64, file *File) (TimeEntry, bool, error) {
	x.mu.Lock()
	i := sort.Search(len(x.times), func(i int) bool { return x.times[i].Timestamp >= ms })
	if i > 0 {
		defer x.mu.Unlock()
		return x.times[i-1], true, nil
	}
	x.mu.Unlock()
	stored, err := x.storedTimes(file)
	if err != nil {
		return TimeEntry{}, false, err
	}
	return searchFile(stored, TimeEntrySize, file, DecodeTimeEntry, func(e TimeEntry) bool { return e.Timestamp < ms })
}

// largest returns the entry with the largest timestamp of the segment. The file is read once.
func (x *SparseIndex) largest(file *File) (TimeEntry, bool, error) {
	x.mu.Lock()
	newest, known := x.newest, x.anyTime
	x.mu.Unlock()
	if known {
		return newest, true, nil // what is in the files of one's own segment is not newer
	}
	stored, err := x.storedTimes(file)
	if err != nil {
		return TimeEntry{}, false, err
	}
	entry, found, err := searchFile(stored, TimeEntrySize, file, DecodeTimeEntry, func(TimeEntry) bool { return true })
	if err != nil || !found {
		return entry, found, err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if !x.anyTime || entry.Timestamp > x.newest.Timestamp {
		x.newest = entry
		x.anyTime = true
	}
	return x.newest, true, nil
}

// KnowsNewest reports whether the largest timestamp is known without a file call.
func (x *SparseIndex) KnowsNewest() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.anyTime
}

// unconfirmed returns the entry with the largest timestamp, if only the index file vouches for it.
func (x *SparseIndex) unconfirmed() (TimeEntry, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.newest, x.anyTime && !x.confirmed
}

func (x *SparseIndex) confirm(newest TimeEntry) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.newest = newest
	x.confirmed = true
}

// DecodeOffsetEntry reads the entry at the start of b.
func DecodeOffsetEntry(b []byte) OffsetEntry {
	return OffsetEntry{binary.BigEndian.Uint32(b), binary.BigEndian.Uint32(b[4:])}
}

// DecodeTimeEntry reads the entry at the start of b.
func DecodeTimeEntry(b []byte) TimeEntry {
	return TimeEntry{int64(binary.BigEndian.Uint64(b)), binary.BigEndian.Uint32(b[8:])}
}

// EncodeOffsetEntries returns entries in the format of the offset index.
func EncodeOffsetEntries(entries []OffsetEntry) []byte {
	b := make([]byte, 0, len(entries)*OffsetEntrySize)
	for _, e := range entries {
		b = binary.BigEndian.AppendUint32(b, e.Relative)
		b = binary.BigEndian.AppendUint32(b, e.Position)
	}
	return b
}

// EncodeTimeEntries returns entries in the format of the time index.
func EncodeTimeEntries(entries []TimeEntry) []byte {
	b := make([]byte, 0, len(entries)*TimeEntrySize)
	for _, e := range entries {
		b = binary.BigEndian.AppendUint64(b, uint64(e.Timestamp))
		b = binary.BigEndian.AppendUint32(b, e.Relative)
	}
	return b
}

// indexBlock is how many bytes of entries a search reads with one call, once it has narrowed down to
// them.
const indexBlock = 16 << 10

var indexBlocks = sync.Pool{New: func() any { return new([indexBlock]byte) }}

// searchFile finds the last of count ascending entries for which below is true.
func searchFile[E any](count, size int64, handle *File, decode func([]byte) E, below func(E) bool) (E, bool, error) {
	var last E
	if count == 0 {
		return last, false, nil
	}
	file, err := handle.Acquire()
	if err != nil {
		return last, false, err
	}
	defer handle.Release()
	buf, _ := indexBlocks.Get().(*[indexBlock]byte)
	defer indexBlocks.Put(buf)
	var from, to int64           // the entries in buf
	low, high := int64(0), count // below is true before low, and false from high on
	for low < high {
		middle := (low + high) / 2
		if middle < from || middle >= to {
			// Read the whole remaining range if it fits a block, and otherwise only this entry.
			from, to = low, high
			if (to-from)*size > indexBlock {
				from, to = middle, middle+1
			}
			n, err := file.ReadAt(buf[:(to-from)*size], from*size)
			to = from + int64(n)/size
			if middle >= to {
				return last, false, fmt.Errorf("read index entry %d: %w", middle, logdir.OrUnexpectedEOF(err))
			}
		}
		if e := decode(buf[(middle-from)*size:]); below(e) {
			last = e
			low = middle + 1
		} else {
			high = middle
		}
	}
	return last, low > 0, nil
}
