package compaction

import "github.com/kaas-rs/kaas/kaas-codec/batch"

// Survey remembers the newest offset of each key in a batch. Batches come in offset order, from the
// one that holds Scope.FirstDirty to the last below Scope.End. full says that the map had no space
// for a record of this batch: survey no more; [Plan.NextDirty] is then that record's offset, and
// everything from there on stays as it is. At least one new key fits, so that each compaction
// makes progress.
//
// A batch that cannot be read (its CRC, codec or records are wrong, or it is above the limit) is
// skipped: its keys are not remembered, so nothing goes on its account.
//
// The error is [ErrOrder] or that of Scope.Decompress, and ends the compaction.
func (p *Plan) Survey(b batch.Batch) (full bool, err error) {
	if p.full {
		return true, nil
	}
	if err := p.surveyed.follow(b); err != nil {
		return false, err
	}
	if b.Control() || p.surveyed.transactions.data(b) || b.Count() == 0 || b.LastOffset() < p.scope.FirstDirty || b.BaseOffset() >= p.scope.End {
		return false, nil
	}
	if !b.ValidCRC() || p.read(b, func() error { return p.surveyRecords(b) }) != nil {
		return false, p.failed
	}
	return p.full, nil
}

// surveyRecords reads all records before one key is remembered: a key that only half a batch yields has
// its record where it cannot be read.
func (p *Plan) surveyRecords(b batch.Batch) error {
	previous := int32(-1)
	for p.reader.Next() {
		record := p.reader.Record()
		if err := inOrder(b, record, previous); err != nil {
			return err
		}
		previous = record.OffsetDelta
	}
	if err := p.reader.Err(); err != nil {
		return err
	}
	p.remember(b)
	return nil
}

func (p *Plan) remember(b batch.Batch) {
	p.reader.Rewind()
	for p.reader.Next() {
		record := p.reader.Record()
		offset := b.BaseOffset() + int64(record.OffsetDelta)
		if record.Key == nil || offset < p.scope.FirstDirty || offset >= p.scope.End {
			continue
		}
		if !p.keys.Put(record.Key, offset) {
			p.next, p.full = offset, true
			return
		}
	}
}
