package batch

import "math"

// skimmer is a faster parser for validation. It passes over the usual records: those that are valid,
// break no rule, and have varints of one or two bytes. It stops at any other, and cannot say why.
type skimmer struct {
	earliest, latest int64 // the timestamp deltas that the rules allow
	needsKey         bool
}

func newSkimmer(r Rules, baseTimestamp int64) skimmer {
	earliest, latest := r.window()
	return skimmer{
		earliest: subtractSaturating(earliest, baseTimestamp),
		latest:   subtractSaturating(latest, baseTimestamp),
		needsKey: r.Compacted,
	}
}

// skimHead covers a record's varints up to the length of its key. It is a power of two, so that a
// mask spares the bounds checks.
const skimHead = 16

// Zigzag varints are odd if they are negative.
const (
	zigzagNull = 1       // the length -1
	zigzagLong = 1 << 14 // from here on, a varint has more than two bytes
)

// skim begins with the record that must have the offset delta first, and reads at most limit. It
// returns what follows them, their number, and their largest timestamp delta.
func (s skimmer) skim(b []byte, first, limit int) (rest []byte, count int, largest int64) {
	largest = math.MinInt64
	for ; count < limit && len(b) >= skimHead; count++ {
		head := (*[skimHead]byte)(b)
		length, at := shortZigzag(head, 0)
		size := at + length>>1
		timestamp, at := shortZigzag(head, at+1) // after the attributes
		offset, at := shortZigzag(head, at)
		key, at := shortZigzag(head, at)
		if length|timestamp|offset|key >= zigzagLong || length&1 != 0 || size > len(b) || offset != 2*(first+count) {
			break
		}
		delta := int64(timestamp>>1 ^ -(timestamp & 1))
		if delta < s.earliest || delta > s.latest || key&1 != 0 && (key != zigzagNull || s.needsKey) {
			break
		}
		at += key >> 1
		if at+2 > size { // the least that a value and the headers take
			break
		}
		value := int(b[at])
		at++
		if value >= 0x80 {
			value = value&0x7f | int(b[at])<<7
			at++
		}
		at += value >> 1
		if value >= zigzagLong || value&1 != 0 && value != zigzagNull || at >= size {
			break
		}
		if (b[at] != 0 || at+1 != size) && !validCountedHeaders(b[at:size]) {
			break
		}
		largest = max(largest, delta)
		b = b[size:]
	}
	return b, count, largest
}

// shortZigzag reads one or two bytes of a varint, without undoing the zigzag encoding.
func shortZigzag(head *[skimHead]byte, at int) (zigzag, next int) {
	zigzag = int(head[at&(skimHead-1)])
	if zigzag < 0x80 {
		return zigzag, at + 1
	}
	return zigzag&0x7f | int(head[(at+1)&(skimHead-1)])<<7, at + 2
}

// validCountedHeaders reports whether b holds a count, and exactly that many headers.
func validCountedHeaders(b []byte) bool {
	count, at := varintAt(b, 0, maxVarint32Size)
	return at >= 0 && validHeaders(b[at:], count)
}
