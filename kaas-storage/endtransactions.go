package storage

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
)

// SettleTransactions ends the open transactions of a restored partition, which no coordinator will
// end. commitDecided reports whether the coordinator had decided to commit one. The others are
// aborted. report is called for each abort that is in doubt, because nothing shows how the
// transaction really ended. The call precedes the marker, so that an interruption cannot hide the
// abort. A partition that follows a mirror stays unchanged.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func (p *Partition) SettleTransactions(ctx context.Context, commitDecided func(ProducerState) bool, report func(ProducerState)) error {
	if err := context.Cause(ctx); err != nil {
		return fmt.Errorf("settle transactions: %w", err)
	}
	for _, open := range p.Producers() {
		if open.TransactionStart < 0 {
			continue // the producer has no open transaction
		}
		// Records are uploaded only after their transaction has ended. So one that is open although
		// it begins in the remote store was left open by a recovery from that store, whose indexes
		// list it as aborted.
		beginsInStore := open.TransactionStart < p.tier.current().LastRun().End
		result := recovery.DecideOutcome(recovery.Evidence{
			MarkerExpected: p.Following(), // the mirror's source will send it
			AbortIndexed:   beginsInStore,
			CommitDecided:  commitDecided(open),
		})
		if result == recovery.OutcomeOpen {
			continue
		}
		if result == recovery.OutcomeAbortInDoubt {
			report(open)
		}
		marker := batch.Marker{Commit: result == recovery.OutcomeCommit, CoordinatorEpoch: max(open.CoordinatorEpoch, 0)}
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
