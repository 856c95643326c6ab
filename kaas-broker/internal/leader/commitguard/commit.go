package commitguard

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// checkTimeout is what a frozen broker adds to a commit. Without its answer, no damage is known.
const checkTimeout = time.Second

// errDamaged is retriable, because the repair may find that the transaction has lost nothing.
var errDamaged = fmt.Errorf("%w: a partition of the transaction is damaged", coordinator.ErrConcurrentTransactions)

// CheckCommit fails while the producer's open transaction may have records with known damage.
func (g Guard) CheckCommit(ctx context.Context, id string, p coordinator.Producer) error {
	t, open := g.Local.Groups.OpenTransaction(id)
	if !open || t.Producer != p {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	for _, damaged := range ask(asking, g, checkPath, request[int64]{participants(t, g.Slots), p.ID}, answerCheck) {
		if damaged.Value {
			return errDamaged
		}
	}
	return context.Cause(ctx)
}

// answerCheck takes a producer id.
func answerCheck(_ context.Context, local *dataplane.Plane, r request[int64]) (damaged bool) {
	return slices.ContainsFunc(r.Keys, func(k assignment.Key) bool {
		if k.IsSlot() {
			return isDamagedSlot(local, k)
		}
		return local.Partitions.TransactionDamaged(k, r.Query)
	})
}
