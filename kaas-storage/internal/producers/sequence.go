package producers

import (
	"fmt"
	"math"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// Classify decides whether an idempotent batch is new (nil, nil), has the sequence numbers of a
// remembered batch, or is out of order. It follows Kafka's ProducerAppendInfo: a producer without
// state may begin with any sequence, and a raised epoch begins at 0.
//
// Equal sequence numbers do not prove a retry, because KafkaJS uses those of a failed request again.
// The caller must also compare the records.
func (t Table) Classify(b batch.Batch) (*BatchMark, error) {
	p, known := t[b.ProducerID()]
	if b.ProducerID() < 0 || !known {
		return nil, nil
	}
	switch {
	case p.continuesWith(b):
		return nil, nil
	case p.Unconfirmed:
		return p.unconfirmedOriginalOf(b), nil
	case b.ProducerEpoch() < p.Epoch:
		return nil, logdir.ErrProducerEpoch
	case b.Control():
		return nil, nil // has no sequence
	case b.ProducerEpoch() > p.Epoch:
		if b.BaseSequence() != 0 {
			return nil, fmt.Errorf("producer %d begins epoch %d at sequence %d, and not at 0: %w",
				p.ID, b.ProducerEpoch(), b.BaseSequence(), logdir.ErrOutOfOrderSequence)
		}
		return nil, nil
	}
	original := p.originalOf(b)
	switch {
	case original == nil:
		return nil, fmt.Errorf("producer %d has sent sequence %d, but the partition expects %d: %w",
			p.ID, b.BaseSequence(), p.nextSequence(), logdir.ErrOutOfOrderSequence)
	case b.Transactional() && original.LastOffset < p.TransactionState().Marker:
		// Even equal records would be missing from the present transaction.
		return nil, fmt.Errorf("producer %d has used sequence %d in a transaction that has ended: %w",
			p.ID, b.BaseSequence(), logdir.ErrOutOfOrderSequence)
	}
	return original, nil
}

// ChecksOrder reports whether Classify can tell that a new batch follows its producer's last one.
func (t Table) ChecksOrder(b batch.Batch) bool {
	p := t[b.ProducerID()]
	return p != nil && (!p.Unconfirmed || p.continuesWith(b))
}

func (p *Producer) continuesWith(b batch.Batch) bool {
	return b.ProducerEpoch() == p.Epoch && b.BaseSequence() == p.nextSequence()
}

// nextSequence is 0 if only a marker is known of the epoch, and after the largest int32.
func (p *Producer) nextSequence() int32 {
	newest, known := p.Last()
	if !known || newest.LastSequence == math.MaxInt32 {
		return 0
	}
	return newest.LastSequence + 1
}

// originalOf returns the newest batch with b's epoch and sequence numbers, or nil. An older one can
// have them too if a repair has read it from the time before the log was cloned.
func (p *Producer) originalOf(b batch.Batch) *BatchMark {
	for i, m := range slices.Backward(p.Batches) {
		if b.ProducerEpoch() == p.Epoch && m.FirstSequence == b.BaseSequence() && m.LastSequence == b.LastSequence() {
			return &p.Batches[i]
		}
	}
	return nil
}

// unconfirmedOriginalOf is originalOf for a producer whose batches may be from the log that this
// one was cloned from. In a clone the producer begins at 0 again, so a batch with that sequence is
// new unless it has the very same bytes.
func (p *Producer) unconfirmedOriginalOf(b batch.Batch) *BatchMark {
	original := p.originalOf(b)
	if original != nil && b.BaseSequence() == 0 && !original.sameBytes(b) {
		return nil
	}
	return original
}
