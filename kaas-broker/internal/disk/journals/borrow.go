package journals

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/latemarkers"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// unbindGrace is how long the last leader of a soft-deleted partition gets to unbind it.
	unbindGrace = 2 * time.Second
	unbindPoll  = 50 * time.Millisecond
)

// ErrLost means that no takeover of a partition can succeed without a repair.
var ErrLost = errors.New("the partition is damaged, or its directory or volume is lost")

// Borrow takes over a partition of a topic that is out of service, calls use, and hands it back.
// It fails if the topic has been restored or has expired meanwhile.
func (u *Unbinder) Borrow(ctx context.Context, t *assignment.Topic, index int32, use func(context.Context, *storage.Partition) error) error {
	if index < 0 || int(index) >= len(t.Partitions) {
		return ErrLost
	}
	return bounded(ctx, func(ctx context.Context) error {
		used := false
		p := partition{key: assignment.Key{Topic: t.ID, Partition: index}, topic: t, row: t.Partitions[index]}
		p.use = func(ctx context.Context, taken *storage.Partition) error {
			used = true
			return use(ctx, taken)
		}
		err := u.unbind(ctx, p, time.Now(), func(_ partition, dir vfs.Dir) (bool, error) { return true, awaitUnbound(ctx, dir) })
		_, damaged := errors.AsType[*storage.CorruptionError](err)
		switch {
		case used:
			return err
		case err == nil:
			return ErrLost
		case damaged, errors.Is(err, storage.ErrNoManifest):
			return fmt.Errorf("%w: %w", ErrLost, err)
		}
		return err
	})
}

// StoreMarker keeps a marker for a partition that Borrow cannot take over. It does nothing if the
// directory is lost. It fails if the topic has been restored, whose leader may have missed the file.
func (u *Unbinder) StoreMarker(ctx context.Context, t *assignment.Topic, index int32, m storage.MarkerAppend) error {
	if index < 0 || int(index) >= len(t.Partitions) {
		return nil
	}
	return bounded(ctx, func(ctx context.Context) error {
		p := partition{key: assignment.Key{Topic: t.ID, Partition: index}, topic: t, row: t.Partitions[index]}
		err := u.unbind(ctx, p, time.Now(), func(_ partition, dir vfs.Dir) (bool, error) { return false, latemarkers.Store(dir, m) })
		return errors.Join(err, u.Check(), u.unchanged(p))
	})
}

// awaitUnbound waits up to unbindGrace. The takeover of a bound partition fences the journal, which
// would interrupt the other partitions of a leader that is still closing this one.
func awaitUnbound(ctx context.Context, dir vfs.Dir) error {
	for range unbindGrace / unbindPoll {
		if journal, _ := logtool.BoundJournal(dir); journal == "" { // the takeover reports errors
			return nil
		}
		if err := retry.Sleep(ctx, unbindPoll); err != nil {
			return err
		}
	}
	return nil
}
