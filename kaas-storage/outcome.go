package storage

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// outcome is what a repair or a recovery does with the records of a transaction.
type outcome uint8

const (
	outcomeOpen outcome = iota
	outcomeCommit
	outcomeAbort
	outcomeAbortInDoubt // the report must name it
)

func (o outcome) aborts() bool { return o == outcomeAbort || o == outcomeAbortInDoubt }

// evidence is what is known about the end of a transaction.
type evidence struct {
	// marker follows its records, and no other marker can be lost in between.
	marker *batch.Marker
	// markerExpected means that no marker is lost, and that its coordinator or a mirror's source
	// will send one.
	markerExpected bool
	// abortIndexed means that a verified index lists it as aborted.
	abortIndexed bool
	// gapsIndexed means that it has ended, and that verified indexes cover every offset at which its
	// marker can have been.
	gapsIndexed bool
	// commitDecided means that its coordinator has stored the decision to commit.
	commitDecided bool
}

// decideOutcome is the rule of every repair and recovery: a commit needs evidence.
func decideOutcome(e evidence) outcome {
	switch {
	case e.markerExpected:
		return outcomeOpen
	case e.abortIndexed, e.marker != nil && !e.marker.Commit:
		return outcomeAbort
	case e.marker != nil, e.gapsIndexed, e.commitDecided:
		return outcomeCommit
	}
	return outcomeAbortInDoubt
}

// SettleTransactions ends the open transactions of a restored partition, which no coordinator will
// end. commitDecided reports whether the coordinator had decided to commit one. report is called for
// each one that is aborted without evidence, before its marker is written, so that an interruption
// cannot hide it. A partition that follows a mirror stays unchanged.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func (p *Partition) SettleTransactions(ctx context.Context, commitDecided func(ProducerState) bool, report func(ProducerState)) error {
	for _, open := range p.Producers() {
		if open.TransactionStart < 0 {
			continue
		}
		result := decideOutcome(evidence{
			markerExpected: p.Following(),
			// Only decided transactions are uploaded, so this one is from unfinishedAborts.
			abortIndexed:  open.TransactionStart < p.tier.current().lastRun().End,
			commitDecided: commitDecided(open),
		})
		if result == outcomeOpen {
			continue
		}
		if result == outcomeAbortInDoubt {
			report(open)
		}
		marker := batch.Marker{Commit: result == outcomeCommit, CoordinatorEpoch: max(open.CoordinatorEpoch, 0)}
		ticket, err := p.AppendMarker(MarkerAppend{ProducerID: open.ID, Epoch: open.Epoch, Marker: marker})
		if err == nil {
			err = ticket.WaitDurable(ctx)
		}
		if err != nil {
			return fmt.Errorf("end the transaction of producer %d: %w", open.ID, err)
		}
	}
	return nil
}
