package slot

import "maps"

// ledger has the last record of each live key that the Owner does not hold. It keeps the values, so
// that trimming can replace a log that has been damaged since the replay.
type ledger struct {
	keys  map[Key]place
	bytes int64 // of the records that are live
	log   int64 // of all batches from the log start on
	peak  int   // of len(keys)
	owner Owner // may be nil
	// scale corrects the estimate of the live bytes by what the last trim has written. Ids that
	// need escapes would otherwise make a trimmed log look due again.
	scale  float64
	epochs int // of the leaders that had written to the log when it was replayed
}

// place is where a key was last written, and what.
type place struct {
	value  []byte // overwritten by the next one
	offset int64
	bytes  int32
}

// recordBytes is about what a record takes beside its value: frame and key.
func recordBytes(r Record) int32 {
	return int32(48 + len(r.Key.ID) + len(r.Key.Topic) + len(r.Key.Name) + len(r.Value))
}

func newLedger(owner Owner) ledger { return ledger{keys: make(map[Key]place), owner: owner, scale: 1} }

// appended enters a batch whose first record is at base.
func (l *ledger) appended(records []Record, base, size int64) {
	l.log += size
	for i, r := range records {
		l.record(r, base+int64(i))
	}
}

// record enters one record without the size of its batch.
func (l *ledger) record(r Record, offset int64) {
	if l.owner != nil && l.owner.Holds(r.Key.Kind) {
		return
	}
	before := l.keys[r.Key]
	l.bytes -= int64(before.bytes)
	if r.Value == nil {
		l.peak = max(l.peak, len(l.keys))
		delete(l.keys, r.Key)
		if len(l.keys) < l.peak/4 { // a map never shrinks
			l.keys, l.peak = maps.Collect(maps.All(l.keys)), 0
		}
		return
	}
	after := place{value: append(before.value[:0], r.Value...), offset: offset, bytes: recordBytes(r)}
	l.keys[r.Key] = after
	l.bytes += int64(after.bytes)
}

// written is a key with the offset of its last record.
type written struct {
	key    Key
	offset int64
}

// all returns the live keys in no order.
func (l *ledger) all() []written {
	all := make([]written, 0, len(l.keys))
	for key, at := range l.keys {
		all = append(all, written{key, at.offset})
	}
	return all
}

// estimate returns about the size of all live records, and whether they can be trimmed.
func (l *ledger) estimate() (bytes int64, ready bool) {
	if l.owner == nil {
		return l.bytes, true
	}
	bytes, ready = l.owner.LiveBytes()
	return bytes + l.bytes, ready
}

// A replay's time grows with the log's bytes, and with its files, of which each leader adds one.
const (
	smallFactor = 4 // how many times the live state a log may be
	largeFactor = 2 // the same beyond Options.TrimBytes
	maxEpochs   = 8 // with an Owner, so that a reader of a quiet slot does not change it
)

func (l *ledger) hasGrown(least int64) bool {
	estimate, ready := l.estimate()
	live := int64(float64(estimate) * l.scale)
	return ready && (l.log > max(least, min(smallFactor*live, largeFactor*live+least)) || l.owner != nil && l.epochs > maxEpochs)
}
