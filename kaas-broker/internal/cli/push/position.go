package push

import "context"

// maxSurplusMarkers is by how many the markers of a partition may outnumber its copied records.
const maxSurplusMarkers = 100_000

// position says how far a partition is copied: the target has each record of kaas below next, and
// ends at end.
type position struct {
	next, end int64
	// From the offset since on, the records of kaas have their offset plus shift on the target.
	since, shift int64
	// moved means that some offset differs between the clusters.
	moved bool
	// records and markers count what this command has written.
	records, markers int64
}

// run is a sequence of records that the target gives consecutive offsets.
type run struct {
	first, next int64 // offsets on kaas
	count       int32
	// unbroken is the offset from which the run has no hole on kaas.
	unbroken int64
}

func (r *run) add(offset int64) {
	if r.count == 0 {
		r.first = offset
	}
	if r.count == 0 || offset != r.next {
		r.unbroken = offset
	}
	r.next, r.count = offset+1, r.count+1
}

// advance notes that a run was appended to the target.
func (at *position) advance(r run) {
	at.moved = at.moved || r.first != at.end || r.unbroken != r.first
	at.next, at.end, at.records = r.next, at.end+int64(r.count), at.records+int64(r.count)
	if shift := at.end - at.next; shift != at.shift {
		at.since, at.shift = r.unbroken, shift
	}
}

// pad notes that markers were appended to the target.
func (at *position) pad(markers int64) { at.end, at.markers = at.end+markers, at.markers+markers }

// offsetPolicy says what happens at a hole: an offset that has no committed record on kaas.
type offsetPolicy struct {
	mayMove, mayMark bool
}

// hole returns how many markers give the target's next record this offset.
func (p *partition) hole(ctx context.Context, at *position, offset int64) (int64, error) {
	switch size := offset - at.end; {
	case size == 0:
		return 0, nil
	case p.topic.policy.mayMove:
		at.moved = true
		return 0, nil
	case size < 0:
		return 0, refusef("the record at offset %d would get offset %d, because the target has more markers or aborted records than kaas: %s",
			offset, at.end, adviceNewOffsets)
	case !p.topic.policy.mayMark:
		return 0, errNoMarkers(at.end)
	case at.markers+size-at.records > maxSurplusMarkers && offset > p.countedTo:
		return size, p.checkSurplus(ctx, *at, offset)
	default:
		return size, nil
	}
}

// checkSurplus weighs the markers of the whole backlog against its records, which begin at an
// offset.
func (p *partition) checkSurplus(ctx context.Context, at position, from int64) error {
	end := max(p.stable, from)
	markers, records := at.markers+end-at.end, at.records
	err := span{p.source, from, end}.scan(ctx, from, end, func(record) bool {
		markers, records = markers-1, records+1
		return markers-records > maxSurplusMarkers
	})
	if err != nil {
		return err
	}
	if markers-records > maxSurplusMarkers {
		return refusef("keeping the offsets up to %d would take %d markers for %d records: %s", end, markers, records, adviceNewOffsets)
	}
	p.countedTo = end
	return nil
}

// tail is hole for the offsets after the last record. Stored offsets may point behind them. A
// target that ends later is no error yet, because each record has its offset.
func (p *partition) tail(ctx context.Context, at *position) (int64, error) {
	if at.next <= at.end {
		return 0, nil
	}
	return p.hole(ctx, at, at.next)
}

func errNoMarkers(offset int64) error {
	return refusef("offset %d has no record, and the target refuses the marker that would take its place: "+
		"give its user Alter on the cluster (before Kafka 3.8, ClusterAction), or %s", offset, adviceNewOffsets)
}
