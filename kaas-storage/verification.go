package storage

// This file decides whether a batch may join a transaction. An epoch here is a producer's epoch, and
// a marker is the control batch that ends a transaction.

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// Verification guards a batch that opens a transaction in this partition (KIP-890). The broker
// calls Verify, asks the coordinator whether the transaction includes the partition, and then calls
// Append. The answer can be outdated by then:
//
//  1. Verify notes the log end.
//  2. The coordinator confirms the transaction.
//  3. The transaction times out, and its abort marker is appended here.
//  4. Append gets the batch, which would open a transaction that no coordinator ends.
//
// So a marker of the producer at or after the noted offset invalidates the verification. The zero
// value verifies nothing.
type Verification struct {
	partition  *Partition // of this leadership only
	producerID int64
	epoch      int16
	began      int64 // the log end at Verify; a marker from there on may have ended the transaction
	added      bool  // the coordinator added the partition, see Added
	openAt     int64 // with added: a lower batch.Marker.Identity is of an earlier transaction
}

// Added returns the verification for a partition that the coordinator has added to the transaction
// on behalf of the batch (the second protocol of KIP-890). Before it answers, the coordinator waits
// for the markers of the previous transaction. These can arrive after Verify, but must not
// invalidate the verification. They are recognized by batch.Marker.Identity, a number that rises
// from each marker of a producer to the next. openAt comes with the coordinator's answer: a marker
// whose identity is below it ends an earlier transaction.
//
// The result is checked even if Config.VerifyTransactions is off. It admits only sequence 0 from an
// unknown producer, because each transaction has its own epoch.
func (v Verification) Added(openAt int64) Verification {
	v.added = true
	v.openAt = openAt
	return v
}

// Verify begins a verification. Ask the coordinator afterwards, and if it confirms the transaction,
// pass the result to Append. open means that this producer and epoch already have an open
// transaction here, so the coordinator need not be asked.
func (p *Partition) Verify(producerID int64, epoch int16) (v Verification, open bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Verification{partition: p, producerID: producerID, epoch: epoch, began: p.logEnd.Load()}, p.producers.InTransaction(producerID, epoch)
}

// verifiedLocked reports whether v still verifies the batch. It must be for this leadership and for
// the batch's producer and epoch. It is void if a marker of the producer was appended since it
// began, unless Verification.Added excuses that marker. It is also void if a producer with such a
// recent marker has expired, because that may have been this one.
func (p *Partition) verifiedLocked(v Verification, b batch.Batch) bool {
	forBatch := v.partition == p && v.producerID == b.ProducerID() && v.epoch == b.ProducerEpoch()
	// Forgotten is the offset of the latest marker of any producer whose state was dropped.
	markerForgotten := p.transactions.Forgotten >= v.began
	if !forBatch || markerForgotten {
		return false
	}
	known := p.producers[v.producerID]
	return known == nil || known.TransactionState().Marker < v.began || (v.added && known.TransactionState().Identity < v.openAt)
}

// mayJoinLocked checks a new batch against its producer's transaction, and returns the error for
// the append. sequence is the result of the check of the batch's epoch and sequence number.
//
// If both checks fail, a wrong producer epoch takes precedence. Otherwise, as in Kafka, a
// transactional batch without a verified transaction gets ErrInvalidTransaction instead of the
// sequence error.
//
// A transactional batch needs no verification if its transaction is already open here, because a
// marker would have closed it. A plain batch is refused while its producer has a transaction open.
func (p *Partition) mayJoinLocked(b batch.Batch, v Verification, config *Config, sequence error) error {
	switch {
	case b.ProducerID() < 0 || b.Control() || errors.Is(sequence, ErrProducerEpoch):
		return sequence
	case b.Transactional():
		mustVerify := config.VerifyTransactions || v.added
		if mustVerify && !p.producers.InTransaction(b.ProducerID(), b.ProducerEpoch()) && !p.verifiedLocked(v, b) {
			return fmt.Errorf("producer %d has no transaction here that is verified: %w", b.ProducerID(), ErrInvalidTransaction)
		}
		if v.added && p.producers[b.ProducerID()] == nil && b.BaseSequence() != 0 {
			return fmt.Errorf("producer %d begins its transaction at sequence %d: %w", b.ProducerID(), b.BaseSequence(), ErrOutOfOrderSequence)
		}
	case sequence == nil && p.producers[b.ProducerID()] != nil && p.producers[b.ProducerID()].TransactionState().Start >= 0:
		return fmt.Errorf("producer %d has a transaction open, its batch is not part of it: %w", b.ProducerID(), ErrInvalidTransaction)
	}
	return sequence
}
