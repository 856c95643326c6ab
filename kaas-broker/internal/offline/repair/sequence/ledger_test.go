package sequence

import (
	"fmt"
	"maps"
	"math"
	"slices"
)

const endless = math.MaxInt64

type transaction struct {
	producer           int64
	committed, aborted bool
}

type record struct {
	*transaction

	offset int64
	key    int
}

// expectation is what consumers must find at an offset.
type expectation struct {
	*record

	mayBeGone    bool // deleted, compacted, or reported as lost
	mayBeAborted bool // a repair has named its transaction
}

// ledger knows what was acknowledged to producers, and what the commands have reported.
type ledger struct {
	written  []*record // by value, also those that were rolled back
	expected map[int64]expectation
	next     int64 // offsets below it are used
	deleted  int64 // the highest log start that was asked for since the backup
}

func (l *ledger) acknowledge(offset int64, records []*record) error {
	if offset < l.next {
		return fmt.Errorf("offset %d is reused: the log had reached %d", offset, l.next)
	}
	for i, r := range records {
		r.offset = offset + int64(i)
		l.written, l.expected[r.offset], l.next = append(l.written, r), expectation{record: r}, r.offset+1
	}
	return nil
}

func (l *ledger) update(first, last int64, change func(*expectation)) {
	for offset, e := range l.expected {
		if offset >= first && offset <= last {
			change(&e)
			l.expected[offset] = e
		}
	}
}

func (l *ledger) reportLost(first, last int64) {
	l.update(first, last, func(e *expectation) { e.mayBeGone = true })
}

func (l *ledger) reportAborted(producer, first, last int64) {
	l.update(first, last, func(e *expectation) { e.mayBeAborted = e.mayBeAborted || e.producer == producer })
}

func (l *ledger) deleteBelow(offset int64) {
	l.deleted = max(l.deleted, offset)
	l.reportLost(0, offset-1)
}

func (l *ledger) compact() {
	newest := map[int]int64{}
	for offset, e := range l.expected {
		if e.committed {
			newest[e.key] = max(newest[e.key], offset)
		}
	}
	l.update(0, endless, func(e *expectation) {
		e.mayBeGone = e.mayBeGone || e.aborted || e.mayBeAborted || e.offset < newest[e.key]
	})
}

// judge checks the values that a consumer has read, by offset, up to end.
func (l *ledger) judge(read map[int64]int, committed bool, end int64) error {
	for _, offset := range slices.Sorted(maps.Keys(read)) {
		switch r := l.written[read[offset]]; {
		case r.offset != offset:
			return fmt.Errorf("the record of offset %d is at %d", r.offset, offset)
		case committed && !r.committed:
			return fmt.Errorf("aborted record is visible at offset %d", offset)
		}
	}
	for _, offset := range slices.Sorted(maps.Keys(l.expected)) {
		e := l.expected[offset]
		switch value, found := read[offset]; {
		case e.mayBeGone, found && l.written[value] == e.record:
		case found:
			return fmt.Errorf("another record has replaced that at offset %d", offset)
		case !committed:
			return fmt.Errorf("unreported loss at offset %d", offset)
		case e.committed && !e.mayBeAborted && offset < end:
			return fmt.Errorf("committed record is hidden at offset %d", offset)
		}
	}
	return nil
}
