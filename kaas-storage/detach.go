package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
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

// ReadableWith tells how much of a tiered log can be read with the remote segments in listed. From
// the offset start on, those and the local files have every record. start is above LogStart if a
// remote segment is missing or truncated. segments are the listed ones that belong to the log from
// start on, or nil if the local files suffice.
//
// For example, the log starts at 0, its local files serve the offsets from 300 on, and it has
// remote segments of 100 offsets each at 0, 100 and 200:
//
//	listed and whole   start   segments
//	0, 100, 200        0       0, 100, 200
//	0, 200             200     200
//	0, 100             300     nil
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func (i *Inspection) ReadableWith(listed []RemoteSegment) (start int64, segments []RemoteSegment) {
	v := i.log.Manifest.Tiers()
	// The store may also have objects that are no part of the log, such as abandoned uploads.
	served := slices.DeleteFunc(slices.Clone(listed), func(s RemoteSegment) bool { return !v.Serves(s.RemoteKey, max(s.Base, v.LogStart)) })
	slices.SortFunc(served, func(a, b RemoteSegment) int { return cmp.Compare(a.Base, b.Base) })
	// The usable segments so far cover the offsets from start to below coveredEnd. RemoteEnd is the
	// offset from which the local files serve. They cannot fill a gap below it, so such a gap
	// discards the segments so far, and moves start past the gap.
	start = v.LogStart
	coveredEnd := v.LogStart
	for n, s := range served {
		if isTruncatedObject(v, served, n) {
			continue
		}
		if s.Base > coveredEnd && coveredEnd < v.RemoteEnd() {
			start = s.Base
			segments = nil
		}
		segments = append(segments, s)
		coveredEnd = v.EndOf(s.RemoteKey)
	}
	// Remote segments are of use only if they begin below the local files and reach them.
	if start >= v.RemoteEnd() || coveredEnd < v.RemoteEnd() {
		return max(v.LogStart, v.RemoteEnd()), nil
	}
	return start, segments
}

// isTruncatedObject reports whether the object of sorted[n] is too small for its batches.
func isTruncatedObject(v manifest.TierView, sorted []RemoteSegment, n int) bool {
	s := sorted[n]
	// A key says at which byte of its run a segment begins, so the key of its direct successor
	// tells how large it must be. BeforeTruncated returns nothing if the first segment is too
	// small.
	adjacent := sorted[n : n+1]
	if n+1 < len(sorted) && sorted[n+1].Run == s.Run && sorted[n+1].Base == s.End {
		adjacent = sorted[n : n+2]
	}
	return len(v.BeforeTruncated(adjacent)) == 0
}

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
