// Package producers tracks the sequence numbers and transactions of a partition's producers. It
// makes no file call.
package producers

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// producerWindow is how many batches of a producer are remembered: the most that an idempotent
// client has in flight.
const producerWindow = 5

// ProducerState is what a partition knows of one idempotent producer (Kafka's ProducerStateEntry).
type ProducerState struct {
	ID           int64
	Epoch        int16
	LastSequence int32 // -1 when no batch is remembered
	LastSeen     int64 // wall clock of its last append here, ms since 1970
	LastOffset   int64 // last offset it wrote, -1 when none

	CoordinatorEpoch int32 // of the last transaction marker, -1 when there was none
	TransactionStart int64 // first offset of its open transaction, -1 when none is open
	MarkerIdentity   int64 // largest identity of a transaction marker, -1 when there was none
}

// Producer is also the form in which the manifest stores it.
type Producer struct {
	ID       int64       `json:"id"`
	Epoch    int16       `json:"epoch"`
	LastSeen int64       `json:"seen"`
	Batches  []BatchMark `json:"batches"` // oldest first, at most producerWindow

	Transaction *TransactionState `json:"transaction,omitempty"` // nil for a producer that never took part in one

	// Unconfirmed means that a repair has found the batches in the log, but cannot tell whether the
	// producer continues their sequence; see Table.DoubtBelow. They serve to recognize retries, and
	// the producer may otherwise begin like an unknown one. Earlier releases ignore it.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// Last returns the newest batch, if one is remembered.
func (p *Producer) Last() (BatchMark, bool) {
	if len(p.Batches) == 0 {
		return BatchMark{}, false
	}
	return p.Batches[len(p.Batches)-1], true
}

// Table is the sequence state of a partition. Its owner serializes access.
type Table map[int64]*Producer

// NewTable copies the producers of a manifest.
func NewTable(stored []Producer) Table {
	table := make(Table, len(stored))
	for i := range stored {
		p := stored[i]
		table[p.ID] = p.Clone()
	}
	return table
}

// Clone returns a deep copy.
func (p *Producer) Clone() *Producer {
	c := *p
	c.Batches = slices.Clone(p.Batches)
	if p.Transaction != nil {
		state := *p.Transaction
		c.Transaction = &state
	}
	return &c
}

// State describes the producer for administrators.
func (p *Producer) State() ProducerState {
	s := ProducerState{ID: p.ID, Epoch: p.Epoch, LastSequence: -1, LastSeen: p.LastSeen, LastOffset: -1}
	if m, known := p.Last(); known {
		s.LastSequence, s.LastOffset = m.LastSequence, m.LastOffset
	}
	transaction := p.TransactionState()
	s.CoordinatorEpoch, s.TransactionStart, s.MarkerIdentity = transaction.CoordinatorEpoch, transaction.Start, transaction.Identity
	return s
}

// end applies a marker to its producer and returns where the transaction that it ends began, -1
// when none was open. The batches that are remembered stay, unless the marker raises the epoch: the
// sequence goes on over transactions.
func (t Table) end(b batch.Batch, m batch.Marker, seen int64) int64 {
	p := t.at(b)
	p.LastSeen = seen
	state := p.TransactionState()
	first := state.Start
	state.Start = -1
	state.Marker = b.LastOffset()
	state.CoordinatorEpoch = m.CoordinatorEpoch
	if m.HasIdentity {
		state.Identity = max(state.Identity, m.Identity)
	}
	p.Transaction = &state
	return first
}

// Snapshot copies the table in order of the ids.
func (t Table) Snapshot() []Producer {
	ids := slices.AppendSeq(make([]int64, 0, len(t)), maps.Keys(t))
	slices.Sort(ids)
	stored := make([]Producer, len(t))
	for i, id := range ids {
		stored[i] = *t[id].Clone()
	}
	return stored
}

// Expire forgets producers that have been silent for longer than age milliseconds, unless they have
// a transaction open. As in Kafka, how long the records live has no part in it. It returns the last
// transaction marker of the forgotten, -1 when they had none.
func (t Table) Expire(now, age int64) (marker int64) {
	marker = -1
	maps.DeleteFunc(t, func(_ int64, p *Producer) bool {
		state := p.TransactionState()
		if now-p.LastSeen < age || state.Start >= 0 {
			return false
		}
		marker = max(marker, state.Marker)
		return true
	})
	return marker
}

// at returns the state of a batch's producer, made when there is none. Another epoch begins without
// batches, as does an unconfirmed producer that does not continue them; a transaction that is open
// stays.
func (t Table) at(b batch.Batch) *Producer {
	p := t[b.ProducerID()]
	if p == nil {
		p = &Producer{ID: b.ProducerID(), Epoch: b.ProducerEpoch(), Batches: make([]BatchMark, 0, 1)}
		t[p.ID] = p
	}
	if p.Epoch != b.ProducerEpoch() || (p.Unconfirmed && !p.continuesWith(b)) {
		p.Epoch = b.ProducerEpoch()
		p.Batches = p.Batches[:0]
	}
	p.Unconfirmed = false
	return p
}

// record notes an accepted batch whose offsets are assigned, and reports whether it begins a
// transaction. seen is the wall clock in ms.
func (t Table) record(b batch.Batch, seen int64) (begins bool) {
	if b.ProducerID() < 0 || b.Control() {
		return false
	}
	p := t.at(b)
	if len(p.Batches) == producerWindow {
		copy(p.Batches, p.Batches[1:])
		p.Batches = p.Batches[:producerWindow-1]
	}
	if len(p.Batches) > 0 {
		p.Batches = slices.Grow(p.Batches, producerWindow-len(p.Batches)) // most of very many producers send one batch
	}
	p.LastSeen = seen
	p.Batches = append(p.Batches, BatchMark{
		FirstSequence: b.BaseSequence(),
		LastSequence:  b.LastSequence(),
		BaseOffset:    b.BaseOffset(),
		LastOffset:    b.LastOffset(),
		Timestamp:     b.MaxTimestamp(),
		CRC:           b.CRC(),
	})
	if !b.Transactional() || p.TransactionState().Start >= 0 {
		return false
	}
	state := p.TransactionState()
	state.Start = b.BaseOffset()
	p.Transaction = &state
	return true
}

// States lists the table for administrators, in order of the ids.
func (t Table) States() []ProducerState {
	states := make([]ProducerState, 0, len(t))
	for _, p := range t {
		states = append(states, p.State())
	}
	slices.SortFunc(states, func(a, b ProducerState) int { return cmp.Compare(a.ID, b.ID) })
	return states
}

// Trim forgets the producers that have been silent longest until there are no more than keep. None
// goes that has an open transaction, or was seen after silentSince, in ms since 1970. It returns
// what Expire does.
//
// A late marker is recognized by what is known of its producer. So those that have used
// transactions go last, and only while they fill more than half of keep.
func (t Table) Trim(keep int, silentSince int64) (marker int64) {
	marker = -1
	surplus := len(t) - keep
	if surplus <= 0 {
		return marker
	}
	var idle []*Producer
	transactional := 0
	for _, p := range t {
		transactional += worth(p)
		if p.TransactionState().Start < 0 && p.LastSeen <= silentSince {
			idle = append(idle, p)
		}
	}
	slices.SortFunc(idle, func(a, b *Producer) int {
		return cmp.Or(cmp.Compare(worth(a), worth(b)), cmp.Compare(a.LastSeen, b.LastSeen), cmp.Compare(a.ID, b.ID))
	})
	for _, p := range idle[:min(surplus, len(idle))] {
		if p.Transaction != nil && transactional <= keep/2 {
			break
		}
		transactional -= worth(p)
		marker = max(marker, p.TransactionState().Marker)
		delete(t, p.ID)
	}
	return marker
}

// DoubtBelow is for a table that was built from a log, whose batches below offset may not show how
// their producers continue. A producer without a later batch becomes Producer.Unconfirmed. One that
// has used transactions forgets those batches instead, unless their transaction is open: no other
// is retried, and the markers of another log must not fence it here.
func (t Table) DoubtBelow(offset int64) {
	for id, p := range t {
		if p.Transaction == nil {
			newest, _ := p.Last()
			p.Unconfirmed = newest.BaseOffset < offset
			continue
		}
		state := p.TransactionState()
		from := offset
		if state.Start >= 0 {
			from = min(from, state.Start)
		}
		onlyMarker := len(p.Batches) == 0 && state.Marker >= offset // which has raised its epoch
		p.Batches = slices.DeleteFunc(p.Batches, func(m BatchMark) bool { return m.BaseOffset < from })
		if len(p.Batches) == 0 && state.Start < 0 && !onlyMarker {
			delete(t, id)
		}
	}
}

// Unconfirm makes every producer without transactions Producer.Unconfirmed.
func (t Table) Unconfirm() {
	for _, p := range t {
		p.Unconfirmed = p.Transaction == nil
	}
}

// MarkLost makes Classify refuse the retries of the batches from first to last, instead of
// acknowledging them. Their last sequences stay, so that each producer can continue with its next.
func (t Table) MarkLost(first, last int64) {
	for _, p := range t {
		for i, m := range p.Batches {
			if m.BaseOffset <= last && m.LastOffset >= first {
				p.Batches[i].FirstSequence = lostSequence
			}
		}
	}
}

// InTransaction reports whether a transaction of this producer and epoch is open.
func (t Table) InTransaction(producerID int64, epoch int16) bool {
	p := t[producerID]
	return p != nil && p.Epoch == epoch && p.TransactionState().Start >= 0
}

// worth is 1 for a producer that has used transactions, and otherwise 0.
func worth(p *Producer) int {
	if p.Transaction != nil {
		return 1
	}
	return 0
}
