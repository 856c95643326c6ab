package recovery

import (
	"math"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
)

// producerTrail is the last intact batch of a transactional producer, during a repair.
type producerTrail struct {
	losses   int // len(Repair.Lost) at that batch
	epoch    int16
	sequence int32 // of the next batch
	broken   bool  // its current transaction may have lost records
}

// noteCommit adds to Repair.Committed. After a loss, only an unbroken sequence number proves that
// none of the lost batches was the producer's.
func (r *repairPlan) noteCommit(b batch.Batch) {
	if !b.Transactional() {
		return
	}
	if r.trails == nil {
		r.trails = map[int64]producerTrail{}
	}
	t := r.trails[b.ProducerID()]
	afterLoss := t.losses < len(r.report.Lost)
	if t.losses = len(r.report.Lost); t.epoch != b.ProducerEpoch() {
		t.epoch, t.sequence = b.ProducerEpoch(), 0
	}
	if b.Control() {
		if marker, _ := producers.MarkerOf(b); marker != nil && marker.Commit && (t.broken || afterLoss) {
			r.report.Committed = append(r.report.Committed, b.ProducerID())
		}
		t.broken = false
	} else {
		t.broken = t.broken || afterLoss && b.BaseSequence() != t.sequence
		t.sequence = (b.BaseSequence() + b.LastOffsetDelta() + 1) & math.MaxInt32
	}
	r.trails[b.ProducerID()] = t
}
