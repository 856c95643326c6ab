package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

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
// those of Inspection.ReadableWith to the partition's own prefix, under their old names.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func (p *Partition) DetachTiered(ctx context.Context) error { return p.detach(ctx, true) }

// ReadableWith returns the offset from which the local files and a listing of remote segments have
// every record. It is above LogStart if a segment is missing or truncated. segments are those that
// the log has from that offset on, or nil if the local files suffice.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func (i *Inspection) ReadableWith(listed []RemoteSegment) (start int64, segments []RemoteSegment) {
	v := i.log.Manifest.Tiers()
	served := slices.DeleteFunc(slices.Clone(listed), func(s RemoteSegment) bool { return !v.Serves(s.RemoteKey, max(s.Base, v.LogStart)) })
	slices.SortFunc(served, func(a, b RemoteSegment) int { return cmp.Compare(a.Base, b.Base) })
	start = v.LogStart
	next := v.LogStart
	for n, s := range served {
		// Only the position of its direct successor tells how large a segment must be.
		adjacent := served[n : n+1]
		if n+1 < len(served) && served[n+1].Run == s.Run && served[n+1].Base == s.End {
			adjacent = served[n : n+2]
		}
		if len(v.BeforeTruncated(adjacent)) == 0 {
			continue
		}
		if s.Base > next && next < v.RemoteEnd() {
			start = s.Base
			segments = nil
		}
		segments, next = append(segments, s), v.EndOf(s.RemoteKey)
	}
	if start >= v.RemoteEnd() || next < v.RemoteEnd() {
		return max(v.LogStart, v.RemoteEnd()), nil
	}
	return start, segments
}

func (p *Partition) detach(ctx context.Context, keepRemote bool) error {
	err := p.checkpointer.maintain(ctx, func() error {
		if err := p.forgetOriginal(keepRemote); err != nil {
			return err
		}
		// Manifest.Write explains why the write is safe.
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

func (p *Partition) forgetOriginal(keepRemote bool) error {
	tiers := p.tier.current()
	p.mu.Lock()
	defer p.mu.Unlock()
	switch local := max(tiers.FirstLocal(), tiers.Repaired); {
	case p.Following():
		return fmt.Errorf("%w: it follows a mirror", errors.ErrUnsupported)
	case len(p.transactions.Ongoing) > 0:
		return fmt.Errorf("%w: it has an open transaction", errors.ErrUnsupported)
	case local > tiers.LogStart && !keepRemote:
		return fmt.Errorf("%w: records below offset %d are only in remote storage", errors.ErrUnsupported, local)
	}
	p.transactions.Forget(p.producers.Trim(0))
	return nil
}
