package sharepartition

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/deadletter"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

type modelRecord struct {
	deliveries int16
	lock
	cause deadletter.Cause
}

type modelBatch struct {
	first, last int64
	deliverable bool
}

// model has the delivery rules with one entry for each unfinished offset.
type model struct {
	end     int64
	records map[int64]modelRecord
	limit   int
	letters bool
}

// fetch returns the acquired offsets with their delivery counts.
func (m *model) fetch(log []modelBatch, logStart int64, l limits, holder lock) map[int64]int16 {
	acquired, completing := map[int64]int16{}, int64(-1) // the last offset of a batch that is begun
	tookFresh := int64(-1)
	for offset := int64(0); offset <= log[len(log)-1].last; offset++ {
		record, unfinished := m.records[offset]
		fresh := offset >= m.end
		if !fresh && (!unfinished || record.isAcquired() || record.cause != 0) {
			continue
		}
		b := log[slices.IndexFunc(log, func(b modelBatch) bool { return b.last >= offset })]
		if offset < logStart || offset < b.first || !b.deliverable {
			delete(m.records, offset)
			m.end = max(m.end, offset+1)
			continue
		}
		records, capacity := l.records, l.capacity
		if offset <= completing {
			records += l.overshoot
		}
		if offset <= tookFresh {
			capacity += l.overshoot
		}
		alone := m.limit > 2 && int(record.deliveries) == m.limit-1
		if records <= 0 || fresh && capacity <= 0 || alone && (l.accompanied || len(acquired) > 0) {
			break
		}
		m.records[offset], acquired[offset] = modelRecord{record.deliveries + 1, holder, 0}, record.deliveries+1
		l.records, completing = l.records-1, b.last
		if fresh {
			l.capacity, m.end, tookFresh = l.capacity-1, offset+1, b.last
		}
		if alone {
			l.records, completing = 0, -1
		}
	}
	return acquired
}

func (m *model) release(offset int64) {
	if deliveries := m.records[offset].deliveries; int(deliveries) < m.limit {
		m.records[offset] = modelRecord{deliveries: deliveries}
	} else {
		m.giveUp(offset, deadletter.DeliveryLimit)
	}
}

func (m *model) giveUp(offset int64, cause deadletter.Cause) {
	if m.records[offset] = (modelRecord{deliveries: m.records[offset].deliveries, cause: cause}); !m.letters {
		delete(m.records, offset)
	}
}

func (m *model) acknowledge(batches []Batch, renewed lock) bool {
	types := map[int64]int8{}
	for _, b := range batches {
		for offset := b.First; offset <= b.Last; offset++ {
			record, unfinished := m.records[offset]
			if unfinished = unfinished && record.cause == 0; offset >= m.end || unfinished && record.member != renewed.member {
				return false
			}
			if unfinished {
				types[offset] = b.Types[int(offset-b.First)%len(b.Types)]
			}
		}
	}
	for offset, kind := range types {
		switch kind {
		case Release:
			m.release(offset)
		case Renew:
			m.records[offset] = modelRecord{m.records[offset].deliveries, renewed, 0}
		case Reject:
			m.giveUp(offset, deadletter.Rejected)
		default:
			delete(m.records, offset)
		}
	}
	return true
}

func (m *model) reload(cut int64) {
	m.end = min(m.end, cut)
	for offset, record := range m.records {
		if offset >= cut {
			delete(m.records, offset)
		} else if record.isAcquired() {
			m.records[offset] = modelRecord{deliveries: record.deliveries - 1}
		} else if record.cause != 0 {
			m.records[offset] = modelRecord{deliveries: share.AwaitsDeadLetter, cause: deadletter.Unknown}
		}
	}
}

func FuzzRanges(f *testing.F) {
	for seed := range uint64(100) {
		script, random := make([]byte, 800), rand.New(rand.NewPCG(seed, 0))
		for i := range script {
			script[i] = byte(random.Uint32())
		}
		f.Add(script)
	}
	f.Fuzz(func(t *testing.T, script []byte) {
		draw := func(n int64) (drawn int64) {
			if len(script) > 0 {
				drawn, script = int64(script[0])%n, script[1:]
			}
			return drawn
		}
		var log []modelBatch
		for next := int64(0); next < 120; next = log[len(log)-1].last + 1 {
			first := next + max(0, draw(12)-8)
			log = append(log, modelBatch{first, first + draw(9), draw(6) < 5})
		}
		m := model{records: map[int64]modelRecord{}, limit: int(2 + draw(4)), letters: draw(2) == 1}
		var due []share.Range
		r, logStart := ranges{}, int64(0)
		for step := int64(0); len(script) > 0; step++ {
			holder := lock{string(rune('a' + draw(2))), time.Unix(step+8, 0)}
			switch kind := draw(18); {
			case kind < 6:
				l := limits{records: 1 + draw(10), capacity: 20 - r.unfinished, overshoot: 3 * draw(2), deliveryLimit: m.limit, accompanied: draw(5) == 4}
				chosen := r.selection(l)
				chosen.skipTo(logStart)
				from := chosen.next()
				for _, b := range log {
					if b.last < from {
						continue
					}
					if _, more := chosen.offer(b.first, b.last, b.deliverable); !more {
						break
					}
				}
				r.acquire(chosen, holder)
				got := map[int64]int16{}
				for _, a := range chosen.acquired {
					for offset := a.First; offset <= a.Last; offset++ {
						got[offset] = a.Deliveries
					}
				}
				if want := m.fetch(log, logStart, l, holder); !maps.Equal(got, want) {
					t.Fatalf("step %d: acquired %v, want %v", step, got, want)
				}
			case kind < 12:
				var batches []Batch
				next := max(0, r.progress().Start()-1)
				for range 1 + draw(2) {
					b := Batch{First: next + draw(8)}
					b.Last = b.First + draw(5)
					for range 1 + draw(2)*(b.Last-b.First) {
						b.Types = append(b.Types, int8(draw(5)))
					}
					batches, next = append(batches, b), b.Last+1
				}
				if _, err := r.acknowledge(batches, holder, rules{m.limit, m.letters}); (err == nil) != m.acknowledge(batches, holder) {
					t.Fatalf("step %d: acknowledge %v: %v", step, batches, err)
				}
			case kind < 14:
				match := func(l lock) bool { return l.expires.Unix() <= step || kind == 13 && l.member == holder.member }
				r.unlock(match, expired, rules{m.limit, m.letters})
				for offset, record := range m.records {
					if record.isAcquired() && match(record.lock) {
						m.release(offset)
					}
				}
			case kind == 16:
				due = r.progress().Waiting().Unfinished
			case kind == 17:
				next := r.progress().Start() + draw(20)
				r.finishWaiting(due, next)
				maps.DeleteFunc(m.records, func(offset int64, record modelRecord) bool {
					return record.cause != 0 && offset < next && slices.ContainsFunc(due, func(d share.Range) bool { return d.First <= offset && offset <= d.Last })
				})
			case kind == 14:
				logStart = min(logStart+draw(8), 100)
			default:
				state, err := share.Decode(0, share.State{Progress: r.progress()}.AppendJSON(nil))
				if err != nil {
					t.Fatal(err)
				}
				cut := max(0, r.end+5-draw(10))
				r = newRanges(state.Cut(cut))
				m.reload(cut)
			}
			got := map[int64]modelRecord{}
			for _, s := range r.spans {
				for offset := s.First; offset <= s.Last; offset++ {
					got[offset] = modelRecord{s.Deliveries, s.lock, s.cause}
				}
			}
			if r.end != m.end || r.unfinished != int64(len(got)) || !maps.Equal(got, m.records) {
				t.Fatalf("step %d:\n got %v\nwant %v", step, r, m)
			}
		}
	})
}
