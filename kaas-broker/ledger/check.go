package ledger

import (
	"bytes"
	"cmp"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Order is what a producer is promised within a partition.
type Order int

const (
	// Idempotent records are stored at most once, and in the order of their stamps.
	Idempotent Order = iota
	// NoRetries records are stored at most once. Only acknowledged ones must be in order.
	NoRetries
	// Retries of a producer that is not idempotent may double and reorder its records.
	Retries
)

// Rules say what a log may look like. The zero value has idempotent producers and excuses nothing.
type Rules struct {
	Order func(producer int) Order
	// InTurn says that producers send record n to partition n modulo the number of partitions.
	InTurn bool
	// Gaps reports whether a partition's offsets may have gaps, as after a transaction or a repair.
	Gaps func(partition int32) bool
	// Excused reports whether the record at an offset may be missing.
	Excused func(partition int32, offset int64) bool
	// Stranded reports whether a producer may have resent a stored record, or its predecessors. Such a
	// record must still be unique and in order among those before it, but other records may then
	// repeat it or precede it.
	Stranded func(*kgo.Record) bool
	// Value returns the whole value that was sent with a stamp.
	Value func(Stamp) []byte
}

// AnyPartition is for [Rules.Gaps].
func AnyPartition(int32) bool { return true }

// Check compares the ledger with all visible records of each partition, once all clients are done.
func (l *Ledger) Check(logs [][]*kgo.Record, rules Rules) {
	l.mu.Lock()
	defer l.mu.Unlock()
	stored := map[position]Stamp{}
	for partition, log := range logs {
		l.checkOffsets(int32(partition), log, rules)
		l.checkOrder(int32(partition), log, rules, stored)
	}
	visible := map[Transaction]int{}
	for at, s := range stored {
		visible[s.In()]++
		if t, known := l.transactions[s.In()]; known && (t.outcome == Open || t.outcome == Aborted || s.Number >= t.records) {
			l.violatedLockedf(Visible, "%v holds %v, which was not committed", at, s)
		}
		if rules.InTurn && s.Number%len(logs) != int(at.partition) {
			l.violatedLockedf(Misplaced, "%v holds %v, which was sent to another partition", at, s)
		}
	}
	l.checkTransactions(visible)
	l.checkObserved(stored, rules)
}

// checkTransactions takes the number of visible records of each transaction.
func (l *Ledger) checkTransactions(visible map[Transaction]int) {
	for id, t := range l.transactions {
		count := visible[id]
		if id.Number != 0 && 0 < count && count < t.records {
			l.violatedLockedf(Torn, "only %d of the %d records of transaction %v are visible", count, t.records, id)
		}
		if count > t.records {
			l.violatedLockedf(Doubled, "transaction %v has %d records, %d were sent", id, count, t.records)
		} else if count < t.records && (t.outcome == Committed || t.outcome == InDoubt && count > 0) {
			l.violatedLockedf(Lost, "transaction %v has %d of %d records", id, count, t.records)
		}
	}
}

func (l *Ledger) checkObserved(stored map[position]Stamp, rules Rules) {
	for at, observed := range l.observed {
		if s, found := stored[at]; found && s != observed {
			l.violatedLockedf(Misplaced, "%v holds %v, a client was told %v", at, s, observed)
			l.missing[observed] = true
		} else if !found && (rules.Excused == nil || !rules.Excused(at.partition, at.offset)) {
			l.violatedLockedf(Lost, "%v is missing, a client was told %v", at, observed)
			l.missing[observed] = true
		}
	}
	for _, e := range l.contradicted {
		if s, found := stored[e.at]; !found || s != e.stamp {
			l.missing[e.stamp] = true
		}
	}
}

func (l *Ledger) checkOffsets(partition int32, log []*kgo.Record, rules Rules) {
	next := int64(0)
	for _, r := range log {
		at := position{partition, r.Offset}
		if r.Offset < next || r.Offset > next && (rules.Gaps == nil || !rules.Gaps(partition)) {
			l.violatedLockedf(Broken, "%v comes where %d is next", at, next)
		}
		for _, absent := range l.absent[partition] {
			if absent.first <= r.Offset && r.Offset <= absent.last {
				l.violatedLockedf(Visible, "%v holds %.100q, but %s", at, r.Value, absent.why)
			}
		}
		next = r.Offset + 1
	}
}

// sequence is what a log has held so far.
type sequence struct {
	offsets map[Stamp]int64
	last    map[int]Stamp // by producer
}

// checkOrder also adds the partition's records to stored.
func (l *Ledger) checkOrder(partition int32, log []*kgo.Record, rules Rules, stored map[position]Stamp) {
	regular, stranded := sequence{map[Stamp]int64{}, map[int]Stamp{}}, sequence{map[Stamp]int64{}, map[int]Stamp{}}
	for _, r := range log {
		s, valid := l.parseLocked(r)
		if !valid {
			continue
		}
		at, order := position{partition, r.Offset}, Idempotent
		stored[at] = s
		if rules.Value != nil && !bytes.Equal(r.Value, rules.Value(s)) {
			l.violatedLockedf(Torn, "%v holds %v with other bytes than were sent", at, s)
		}
		if rules.Order != nil {
			order = rules.Order(s.Producer)
		}
		if order == Retries {
			continue
		}
		_, observed := l.observed[at]
		ordered := order == Idempotent || observed
		if rules.Stranded == nil || !rules.Stranded(r) {
			l.checkNext(regular, at, s, ordered)
			regular.add(at, s, ordered)
		} else if l.checkNext(regular, at, s, ordered) && l.checkNext(stranded, at, s, ordered) {
			stranded.add(at, s, ordered)
		}
	}
}

// checkNext reports whether a record may follow a sequence.
func (l *Ledger) checkNext(q sequence, at position, s Stamp, ordered bool) bool {
	if first, seen := q.offsets[s]; seen {
		l.violatedLockedf(Doubled, "%v holds %v, and so does offset %d", at, s, first)
		return false
	}
	before, known := q.last[s.Producer]
	if ordered && known && cmp.Or(cmp.Compare(s.Transaction, before.Transaction), cmp.Compare(s.Number, before.Number)) < 0 {
		l.violatedLockedf(Reordered, "%v holds %v, after %v", at, s, before)
		return false
	}
	return true
}

// add ignores a duplicate.
func (q sequence) add(at position, s Stamp, ordered bool) {
	if _, seen := q.offsets[s]; seen {
		return
	}
	q.offsets[s] = at.offset
	if ordered {
		q.last[s.Producer] = s
	}
}
