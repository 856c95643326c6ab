package storage

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// Detach makes a partition that was taken over from a snapshot independent of the original. It
// forgets the producers, whose sequence numbers go on in the original, and the remote segments,
// which the original owns. Call it after SettleTransactions, and before any other append.
//
// The error wraps errors.ErrUnsupported if the partition follows a mirror, has an open transaction,
// or has records that are only in the remote store. Nothing has changed then.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func (p *Partition) Detach(ctx context.Context) error { return p.detach(ctx, false) }

// DetachTiered is Detach for a partition that keeps its remote segments. The caller has copied
// those of logtool.Inspection.ReadableWith to the partition's own prefix, under their old names.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func (p *Partition) DetachTiered(ctx context.Context) error { return p.detach(ctx, true) }

func (p *Partition) detach(ctx context.Context, keepRemote bool) error {
	err := p.checkpointer.maintain(ctx, func() error {
		if err := p.forgetOriginal(keepRemote); err != nil {
			return err
		}
		// The checkpoint stores the producers as they are now, and so makes their removal durable.
		return p.checkpointer.checkpoint(ctx, func(next *manifest.Manifest) {
			if !keepRemote {
				next.Remote = nil
			}
		})
	})
	if err != nil {
		return fmt.Errorf("detach %s: %w", p.label, err)
	}
	return nil
}

// forgetOriginal forgets all producers in memory, or returns why the partition cannot be detached.
func (p *Partition) forgetOriginal(keepRemote bool) error {
	tiers := p.tier.current()
	p.mu.Lock()
	defer p.mu.Unlock()
	// The local files have every record from this offset on. Below Repaired, a repair has removed
	// records from them that the remote store still has.
	local := max(tiers.FirstLocal(), tiers.Repaired)
	switch {
	case p.Following():
		return fmt.Errorf("%w: it follows a mirror", errors.ErrUnsupported)
	case len(p.transactions.Ongoing) > 0:
		return fmt.Errorf("%w: it has an open transaction", errors.ErrUnsupported)
	case local > tiers.LogStart && !keepRemote:
		return fmt.Errorf("%w: records below offset %d are only in remote storage", errors.ErrUnsupported, local)
	}
	// This Trim spares only producers with an open transaction, and there are none. It returns the
	// offset of the last transaction marker of those that it drops. Forget records that offset, as
	// for expired producers, so that a verification of a transaction that began before the marker
	// is void.
	p.transactions.Forget(p.producers.Trim(0, math.MaxInt64))
	return nil
}
