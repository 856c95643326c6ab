// Package latemarkers keeps the transaction markers that a damaged partition of a soft-deleted topic
// cannot take, so that their producers can continue. The partition's next leader appends them before
// it serves. Each is an empty file in the partition's directory, which earlier releases ignore:
//
//	marker.LEADER_EPOCH.PRODUCER_ID.PRODUCER_EPOCH.COORDINATOR_EPOCH.IDENTITY.COMMIT
//
// The name is the whole marker, and a partition ignores a marker that it already has. A late file
// from a replaced coordinator does no harm: it has the same decision, and ends no transaction that
// began after its leader epoch.
package latemarkers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	prefix     = "marker."
	nameFormat = prefix + "%d.%d.%d.%d.%d.%t"
)

// Store durably keeps a marker in the directory of a partition that has no leader.
func Store(dir vfs.Dir, m storage.MarkerAppend) error {
	epoch, err := storage.HighestEpoch(dir)
	if err != nil {
		return err
	}
	file, err := dir.Create(fmt.Sprintf(nameFormat, epoch, m.ProducerID, m.Epoch, m.Marker.CoordinatorEpoch, m.Marker.Identity, m.Marker.Commit))
	if err == nil {
		err = errors.Join(file.Sync(), file.Close())
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return dir.Sync()
}

// Take is Engine.Take, and then appends the stored markers. That costs one listing after a repair
// or with an open transaction, and otherwise no file call. The engine closes dir, so reopen opens it
// again.
func Take(ctx context.Context, engine *storage.Engine, dir vfs.Dir, o storage.TakeOptions, reopen func() (vfs.Dir, error)) (*storage.Partition, error) {
	p, err := engine.Take(ctx, dir, o)
	if err != nil {
		return nil, err
	}
	if offsets := p.Offsets(); !o.Repair && offsets.LastStable == offsets.HighWatermark {
		return p, nil
	}
	if err := (vfs.BoundedCall{}).Run(ctx, func() error { return appendAll(ctx, p, reopen) }); err != nil {
		p.Abandon()
		return nil, fmt.Errorf("append the stored transaction markers: %w", err)
	}
	return p, nil
}

type stored struct {
	storage.MarkerAppend

	name        string
	leaderEpoch storage.Epoch
}

func appendAll(ctx context.Context, p *storage.Partition, open func() (vfs.Dir, error)) error {
	dir, err := open()
	if err != nil {
		return err
	}
	defer dir.Close()
	all, err := list(dir)
	if err != nil {
		return err
	}
	for _, m := range all {
		if producer, found := p.Producer(m.ProducerID); found && producer.TransactionStart >= 0 &&
			producer.Epoch <= m.Epoch && p.EpochForOffset(producer.TransactionStart) <= m.leaderEpoch {
			ticket, err := p.AppendMarker(m.MarkerAppend)
			if err == nil {
				err = ticket.WaitDurable(ctx)
			}
			if err != nil {
				return err
			}
		}
		_ = dir.Remove(m.name) // if it stays, it ends no other transaction
	}
	return nil
}

// list returns the markers of each producer in their order.
func list(dir vfs.Dir) (all []stored, _ error) {
	entries, err := dir.List()
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name, prefix) {
			continue
		}
		m := stored{name: entry.Name}
		m.Marker.HasIdentity = true
		if _, err := fmt.Sscanf(m.name, nameFormat,
			&m.leaderEpoch, &m.ProducerID, &m.Epoch, &m.Marker.CoordinatorEpoch, &m.Marker.Identity, &m.Marker.Commit); err == nil {
			all = append(all, m)
		}
	}
	slices.SortFunc(all, func(a, b stored) int { return cmp.Compare(a.Marker.Identity, b.Marker.Identity) })
	return all, err
}
