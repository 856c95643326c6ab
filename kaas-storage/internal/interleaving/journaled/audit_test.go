package journaled

import (
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// audit reads a new leader's log, and compares its producer and transaction state with the records.
// It returns read errors, which a fault can cause.
func (l *leadership) audit() error {
	offsets := l.partition.Offsets()
	log, err := l.read(offsets)
	if err != nil {
		return err
	}
	l.auditProducer(idempotent, log, offsets.LogStart)
	l.auditProducer(transactional, log, offsets.LogStart)
	if offsets.LogStart > 0 {
		return nil // the beginning of a transaction may be deleted
	}
	return l.auditTransactions(log, offsets)
}

// read returns the records from the log start to the high watermark.
func (l *leadership) read(offsets storage.Offsets) (log []record, err error) {
	for next := offsets.LogStart; next < offsets.HighWatermark; {
		data, err := readSection(l.partition, next)
		if err != nil {
			return nil, err
		}
		for len(data) > 0 {
			var r record
			if r, data, err = parseRecord(data, next); err != nil {
				return nil, err
			}
			l.learn(next, r)
			log = append(log, r)
			next++
		}
	}
	return log, nil
}

func readSection(p *storage.Partition, offset int64) ([]byte, error) {
	section, err := p.Read(offset, storage.ReadOptions{MaxBytes: 1 << 20, AtLeastOneBatch: true})
	if err != nil {
		return nil, err
	}
	if section == nil {
		return nil, fmt.Errorf("nothing is found at offset %d", offset)
	}
	defer section.Release()
	data := make([]byte, section.Size())
	_, err = section.ReadAt(data, 0)
	return data, err
}

func parseRecord(data []byte, offset int64) (r record, rest []byte, err error) {
	b, rest, err := batch.Next(data)
	switch {
	case err != nil:
		return r, nil, fmt.Errorf("offset %d: %w", offset, err)
	case !b.ValidCRC() || b.BaseOffset() != offset:
		return r, nil, fmt.Errorf("offset %d: found offset %d, checksum valid: %t", offset, b.BaseOffset(), b.ValidCRC())
	case b.Control():
		marker, _, err := b.Marker(nil)
		return markerRecord(marker.Commit), rest, err
	}
	r = record{producer: b.ProducerID(), sequence: b.BaseSequence()}
	for content, err := range b.Records(nil, batch.SiteTool, 1<<20) {
		if err != nil {
			return r, nil, err
		}
		r.value = string(content.Value)
	}
	return r, rest, nil
}

// auditProducer requires consecutive sequences, and that a retry of the last batch is a duplicate.
func (l *leadership) auditProducer(producer int64, log []record, logStart int64) {
	last := -1
	for i, r := range log {
		if r.producer != producer || r.marker {
			continue
		}
		if last >= 0 && r.sequence != log[last].sequence+1 {
			l.failf("sequence %d of producer %d follows %d at offset %d", r.sequence, producer, log[last].sequence, logStart+int64(i))
		}
		last = i
	}
	if last < 0 {
		return
	}
	retry, err := log[last].batch()
	if err != nil {
		l.failf("build a retry: %v", err)
		return
	}
	ticket, err := l.partition.Append(retry, storage.AppendOptions{})
	if result := ticket.Result(); err == nil && (!result.Duplicate || result.BaseOffset != logStart+int64(last)) {
		l.failf("a retry of offset %d is DOUBLED: %+v", logStart+int64(last), result)
	}
}

func (l *leadership) auditTransactions(log []record, offsets storage.Offsets) error {
	var want [][2]int64
	open := int64(-1)
	for i, r := range log {
		switch {
		case r.producer != transactional:
		case r.marker:
			if open >= 0 && !r.commit {
				want = append(want, [2]int64{open, int64(i)})
			}
			open = -1
		case open < 0:
			open = int64(i)
		}
	}
	if open < 0 {
		open = offsets.HighWatermark
	}
	if offsets.LastStable != open {
		l.failf("the last stable offset is %d, want %d", offsets.LastStable, open)
	}
	aborted, err := l.partition.AbortedIn(0, offsets.HighWatermark)
	if err != nil {
		return err
	}
	var got [][2]int64
	for _, a := range aborted {
		got = append(got, [2]int64{a.FirstOffset, a.LastOffset})
	}
	if !slices.Equal(got, want) {
		l.failf("the aborted transactions are %v, want %v", got, want)
	}
	return nil
}

// lastBroker recovers only what the epilogue itself has written.
const lastBroker = "last"

// epilogue ends the faults and checks the outcome twice: while the earlier leaders still run, and
// after a blackout. Then every journal must be removable.
func (w *world) epilogue() {
	w.notef("faults end")
	w.inject, w.choose, w.holds, w.ending = nil, nil, nil, true
	for _, b := range w.brokers {
		b.change(func() { b.full, b.free = false, 0 })
	}
	w.drain()
	earlier := slices.Clone(w.brokers)
	w.takeEverything(w.broker("next"))
	for _, b := range earlier {
		w.do(b, slices.Concat(each(confirm), each(produceSynced))...)
	}
	w.do(w.brokers[len(earlier)], sweep())
	w.blackout(nothing)
	last := w.broker(lastBroker)
	w.takeEverything(last)
	w.do(last, required(disableJournal()), required(step{"sweep everything", func(b *broker) error {
		left, err := b.sweep(func(string) bool { return true })
		if err == nil && left > 0 {
			err = fmt.Errorf("%d journals are left although no partition is bound", left)
		}
		return err
	}}))
	w.expect(w.damaged || !w.reportsDamage, "an intact journal is reported as damaged")
}

func (w *world) takeEverything(b *broker) {
	for number, ledger := range w.ledgers {
		if ledger.deleting {
			w.do(b, required(destroy(number)))
		} else {
			w.do(b, required(take(number)), required(produceSynced(number)))
		}
	}
}
