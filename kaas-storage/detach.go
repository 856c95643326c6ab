package storage

import (
	"context"
	"errors"
	"fmt"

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
func (p *Partition) Detach(ctx context.Context) error {
	err := p.checkpointer.maintain(ctx, func() error {
		if err := p.forgetOriginal(); err != nil {
			return err
		}
		// The four questions are answered at Manifest.Write.
		return p.checkpointer.checkpoint(ctx, func(next *manifest.Manifest) { next.Remote = nil })
	})
	if err != nil {
		return fmt.Errorf("detach %s: %w", p.label, err)
	}
	return nil
}

func (p *Partition) forgetOriginal() error {
	tiers := p.tier.current()
	p.mu.Lock()
	defer p.mu.Unlock()
	switch local := max(tiers.FirstLocal(), tiers.Repaired); {
	case p.Following():
		return fmt.Errorf("%w: it follows a mirror", errors.ErrUnsupported)
	case len(p.transactions.Ongoing) > 0:
		return fmt.Errorf("%w: it has an open transaction", errors.ErrUnsupported)
	case local > tiers.LogStart:
		return fmt.Errorf("%w: records below offset %d are only in remote storage", errors.ErrUnsupported, local)
	}
	p.transactions.Forget(p.producers.Trim(0))
	return nil
}
