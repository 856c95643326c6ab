package storage

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// remoteRebuild compares a restored log with the later one that the store holds. It is refused if
// the restored log provably has records of its own. Otherwise every file is saved of which the
// store does not provably have all records.
type remoteRebuild struct {
	RemoteRestoreOptions

	dir           vfs.Dir
	local, stored *manifest
	files         []*repairSource // of local
	segments      []RemoteSegment
}

// lacks reports whether a restored log misses records of a remote segment. The markers of an earlier
// repair can have taken their offsets.
func (m *manifest) lacks(s RemoteSegment) bool {
	return s.End > m.RecoveryPoint || s.End > m.LogStart && m.LeaderEpochs.holder(s.End-1) > s.Epoch
}

// compare returns why the log must not be replaced, or else the files to save.
func (r *remoteRebuild) compare(ctx context.Context) (obstacle string, save []string, err error) {
	last := batch.Batch(r.LastHeader)
	_, equal, err := r.findInStore(ctx, last)
	if err == nil && !equal {
		last, err = r.lastRecords(ctx)
	}
	if err != nil {
		return "", nil, err
	}
	end := r.local.localStart()
	if last != nil {
		end = last.LastOffset() + 1
	}
	if !equal && end > r.local.LogStart {
		own, stored := r.local.LeaderEpochs.holder(end-1), r.stored.LeaderEpochs.holder(end-1)
		// The stored epochs are wrong in a gap that a repair has left, so a batch is better evidence.
		if own > r.stored.Epoch || last == nil && stored != NoEpoch && stored != own {
			return "it was written to after an earlier restore", nil, nil
		}
		// A copy of the volume that started without a repair has the same epochs as its original.
		var covered bool
		if covered, equal, err = r.findInStore(ctx, last); err != nil || covered && !equal {
			return fmt.Sprintf("the volume and the store differ at offset %d", end-1), nil, err
		}
	}
	if gaps := r.stored.missingRemote(r.segments, max(r.local.localStart(), r.stored.LogStart), end); len(gaps) > 0 {
		return fmt.Sprintf("only the volume has offsets %d to %d", gaps[0][0], gaps[0][1]-1), nil, nil
	}
	for _, file := range r.files {
		if !equal || max(file.base, r.local.LogStart) < r.stored.LogStart {
			save = append(save, file.name.String())
		}
	}
	return "", save, nil
}

// lastRecords returns the header of the last local batch from a producer, or nil. Repairs write only
// markers and empty batches.
func (r *remoteRebuild) lastRecords(ctx context.Context) (header batch.Batch, err error) {
	for i := len(r.files) - 1; i >= 0 && header == nil && err == nil; i-- {
		err = r.files[i].eachIntactBatch(ctx, r.dir, func(b batch.Batch) {
			if b.Count() > 0 && !b.Control() {
				header = append(header[:0], b[:batch.HeaderSize]...)
			}
		})
	}
	return header, err
}

// findInStore reports whether the store has the last offset of a batch, and the same batch there.
func (r *remoteRebuild) findInStore(ctx context.Context, header batch.Batch) (covered, equal bool, _ error) {
	if len(header) < batch.HeaderSize {
		return false, false, nil
	}
	last, v := header.LastOffset(), r.stored.tiers()
	i := slices.IndexFunc(r.segments, func(s RemoteSegment) bool { return v.serves(s.RemoteKey, last) })
	if i < 0 {
		return false, false, nil
	}
	index, err := readObjectIndex(ctx, r.Store, r.Prefix, r.segments[i])
	if err != nil {
		return false, false, err
	}
	blocks := index.From(last)
	if len(blocks) == 0 || blocks[0].Size == 0 {
		return false, false, nil
	}
	key, data := r.Prefix+r.segments[i].String(), make([]byte, blocks[0].Size)
	if err := objectReader(ctx, r.Store, key)(data, blocks[0].Position); err != nil {
		return false, false, fmt.Errorf("read %s: %w", key, err)
	}
	for b, rest, err := batch.Next(data); err == nil; b, rest, err = batch.Next(rest) {
		if b.BaseOffset() <= last && last <= b.LastOffset() && b.Count() > 0 {
			marker, _ := markerOf(b) // one without an identity may be that of a repair, in a gap
			return marker == nil || marker.HasIdentity, bytes.HasPrefix(b, header), nil
		}
	}
	return false, false, nil // a repair of the original has given that offset up
}
