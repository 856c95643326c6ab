package recovery

import (
	"math"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
)

// A repair can leave a committed transaction without some of its records. It cannot undo the
// commit, so it warns the operator: Repair.Committed names the producers of such transactions.
//
// The lost batches cannot be read, so nothing says whose they were. Only sequence numbers can rule
// a producer out: if its next batch after a loss continues its sequence, it had no batch among the
// lost ones. A marker has no sequence number, so a commit is always reported if it is the producer's
// first batch after a loss.

// producerTrail is what a repair remembers of a transactional producer's last intact batch.
type producerTrail struct {
	end          int64 // the offset after that batch
	epoch        int16
	nextSequence int32 // that the producer's next batch begins with, if none is lost
	mayLack      bool  // the producer's current transaction may have lost records
}

// noteCommit follows the producer of a batch, and adds it to Repair.Committed if the batch commits
// a transaction that may have lost records. It must see each batch of the repaired log, in order.
func (r *repairPlan) noteCommit(b batch.Batch) {
	if !b.Transactional() {
		return
	}
	if r.trails == nil {
		r.trails = map[int64]producerTrail{}
	}
	trail := r.trails[b.ProducerID()]
	// The scan adds to Lost as it goes, so the newest range shows a loss since the producer's last
	// batch. That batch may itself lie in the range, if it is a restored abort marker.
	lost := r.report.Lost
	afterLoss := len(lost) > 0 && lost[len(lost)-1].Last >= trail.end
	trail.end = b.LastOffset() + 1
	if trail.epoch != b.ProducerEpoch() {
		trail.epoch = b.ProducerEpoch()
		trail.nextSequence = 0 // each producer epoch begins anew
	}
	if b.Control() {
		marker, _ := producers.MarkerOf(b)
		commits := marker != nil && marker.Commit
		if commits && (trail.mayLack || afterLoss) {
			r.report.Committed = append(r.report.Committed, b.ProducerID())
		}
		trail.mayLack = false
	} else {
		if afterLoss && b.BaseSequence() != trail.nextSequence {
			trail.mayLack = true
		}
		// Sequence numbers wrap around to 0 after the largest int32.
		trail.nextSequence = (b.BaseSequence() + b.LastOffsetDelta() + 1) & math.MaxInt32
	}
	r.trails[b.ProducerID()] = trail
}
