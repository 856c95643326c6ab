package producers

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// TransactionState is what a partition knows of the transactions of one producer. -1 stands for
// none.
type TransactionState struct {
	Start            int64 `json:"start"`       // first offset of the open transaction
	CoordinatorEpoch int32 `json:"coordinator"` // of the last marker
	Identity         int64 `json:"identity"`    // largest of a marker
	Marker           int64 `json:"marker"`      // offset of the last marker
}

// NoTransaction is the state of a producer that has never had a transaction.
var NoTransaction = TransactionState{Start: -1, CoordinatorEpoch: -1, Identity: -1, Marker: -1}

// TransactionState returns the state, that of a producer without transactions too.
func (p *Producer) TransactionState() TransactionState {
	if p.Transaction == nil {
		return NoTransaction
	}
	return *p.Transaction
}

// OpenTransaction is one that no marker has ended.
type OpenTransaction struct {
	ProducerID int64
	First      int64
}

// decidedTransaction has a marker that may not be below the watermark yet.
type decidedTransaction struct {
	first  int64
	marker int64
}

// Transactions is what keeps the last stable offset of a partition behind its watermark (Kafka's
// ongoingTxns and unreplicatedTxns). Its owner serializes access, but for FirstUnstable.
type Transactions struct {
	Ongoing  []OpenTransaction    // ascending by first offset
	decided  []decidedTransaction // ascending by marker
	Unstable logdir.Ordered
	// Forgotten is the offset of the last marker of a producer whose state has expired, -1 for
	// none: a verification that began before it is void.
	Forgotten int64
}

// NewTransactions begins with what a recovery point knows: there the marker of each decided
// transaction was below the watermark.
func NewTransactions(producers Table) *Transactions {
	t := &Transactions{Forgotten: -1}
	for _, p := range producers {
		if first := p.TransactionState().Start; first >= 0 {
			t.Ongoing = append(t.Ongoing, OpenTransaction{p.ID, first})
		}
	}
	slices.SortFunc(t.Ongoing, func(a, b OpenTransaction) int { return cmp.Compare(a.First, b.First) })
	t.RecomputeUnstable()
	return t
}

// Note brings producers and transactions up to date with a batch that has its offsets. marker is
// the content of a control batch that ends a transaction. The result is true when it aborts one
// that was open here.
func (t *Transactions) Note(producers Table, b batch.Batch, marker *batch.Marker, seen int64) (segment.AbortedTransaction, bool) {
	if marker != nil {
		first := producers.end(b, *marker, seen)
		if first < 0 {
			return segment.AbortedTransaction{}, false
		}
		stable := t.decide(first, b.LastOffset())
		return segment.AbortedTransaction{ProducerID: b.ProducerID(), FirstOffset: first, LastOffset: b.LastOffset(), LastStable: stable}, !marker.Commit
	}
	if producers.record(b, seen) {
		t.begin(b.ProducerID(), b.BaseOffset())
	}
	return segment.AbortedTransaction{}, false
}

func (t *Transactions) begin(producerID, first int64) {
	t.Ongoing = append(t.Ongoing, OpenTransaction{producerID, first})
	if t.Unstable.Load() == math.MaxInt64 {
		t.Unstable.Store(first)
	}
}

// decide ends the transaction that began at first and returns the last stable offset as it will be
// behind the marker: where the earliest transaction of another producer begins, or behind the
// marker.
func (t *Transactions) decide(first, marker int64) int64 {
	i := sort.Search(len(t.Ongoing), func(i int) bool { return t.Ongoing[i].First >= first })
	if i < len(t.Ongoing) && t.Ongoing[i].First == first {
		t.Ongoing = slices.Delete(t.Ongoing, i, i+1)
	}
	t.decided = append(t.decided, decidedTransaction{first, marker})
	if len(t.Ongoing) > 0 {
		return t.Ongoing[0].First
	}
	return marker + 1
}

// Advance forgets the transactions whose marker is below the watermark.
func (t *Transactions) Advance(watermark int64) {
	n := 0
	for n < len(t.decided) && t.decided[n].marker < watermark {
		n++
	}
	if n > 0 {
		t.decided = slices.Delete(t.decided, 0, n)
		t.RecomputeUnstable()
	}
}

// RecomputeUnstable derives FirstUnstable anew from the open and the decided transactions.
func (t *Transactions) RecomputeUnstable() {
	first := int64(math.MaxInt64)
	if len(t.Ongoing) > 0 {
		first = t.Ongoing[0].First
	}
	for _, d := range t.decided {
		first = min(first, d.first)
	}
	t.Unstable.Store(first)
}

// FirstUnstable is the first offset of the earliest transaction that is open, or whose marker is
// not below the watermark yet; math.MaxInt64 without one. A reader takes it after the watermark: in
// the other order a transaction could begin, and the watermark pass it, in between.
func (t *Transactions) FirstUnstable() int64 { return t.Unstable.Load() }

// Forget notes the last marker of producers that expired.
func (t *Transactions) Forget(marker int64) { t.Forgotten = max(t.Forgotten, marker) }

// MaxMarkerSize is more than the size of a transaction marker.
const MaxMarkerSize = 128

// MarkerOf reads what a producer's control batch says; nil for any other batch, and for control
// batches that end no transaction.
func MarkerOf(b batch.Batch) (*batch.Marker, error) {
	if !b.Control() || b.ProducerID() < 0 {
		return nil, nil
	}
	marker, ends, err := b.Marker(nil)
	if err != nil {
		return nil, fmt.Errorf("control batch: %w", err)
	}
	if !ends {
		return nil, nil
	}
	return &marker, nil
}
