package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// parallelTakeovers is how many soft-deleted partitions get one marker at a time.
const parallelTakeovers = 16

var errStillOpen = errors.New("its topic is still open on this broker")

// Deleted writes the markers of deleted topics. A soft-deleted topic needs them, because it can be
// restored. It has no leader, so this broker takes each partition over for the time of the write.
//
// A write can be repeated, because a partition ignores a marker that it already has. The last
// leader, other coordinators and the leader after a restore may write too, and the highest claim
// fences the others. The topic's state is confirmed after the claim is made, so a later restore
// gets a higher one.
type Deleted struct {
	Store *journals.Store
	// Current is the newest assignment that this broker has applied.
	Current func() *assignment.Assignment
	// Confirm brings Current up to date, and fails if this broker may not take partitions over.
	Confirm func(context.Context) error
	// IsOpen reports whether this broker has yet to close a topic. A single broker that fenced
	// itself would stop.
	IsOpen func(id uuid.UUID) bool
	Logger zerolog.Logger

	busy sync.Map // by peer.Key: a channel that is closed when the partition has been handed back
}

// WriteMarkers implements Writer. A result is nil when the marker is durable, or the partition is
// gone for good.
func (d *Deleted) WriteMarkers(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	if err := d.confirm(ctx); err != nil {
		return slices.Repeat([]error{err}, len(to))
	}
	errs := make([]error, len(to))
	var work errgroup.Group
	work.SetLimit(parallelTakeovers)
	for i, at := range to {
		work.Go(func() error {
			if err := d.mark(ctx, m, at); err != nil {
				errs[i] = fmt.Errorf("deleted partition %s-%d: %w", at.Topic, at.Partition, err)
			}
			return nil
		})
	}
	_ = work.Wait()
	return errs
}

func (d *Deleted) confirm(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	return d.Confirm(ctx)
}

func (d *Deleted) mark(ctx context.Context, m coordinator.Marker, at coordinator.TransactionPartition) error {
	unlock, err := d.lock(ctx, peer.Key{Topic: at.TopicID, Partition: at.Partition})
	if err != nil {
		return err
	}
	defer unlock()
	topic, found := d.Current().Topic(at.TopicID)
	switch {
	case !found || topic.State == assignment.Deleting:
		return nil
	case topic.State != assignment.SoftDeleted:
		return errBehind // the next attempt goes to the leader of the restored topic
	}
	if err := d.checkClosed(topic.ID); err != nil {
		return err
	}
	takeovers := journals.Unbinder{
		Store: d.Store, Current: d.Current,
		Check: func() error { return cmp.Or(d.confirm(ctx), d.checkClosed(topic.ID)) },
	}
	err = takeovers.Borrow(ctx, topic, at.Partition, func(ctx context.Context, p *storage.Partition) error {
		if p.Following() {
			return nil // it has only the transactions of the mirror's source
		}
		wait, err := appendMarker(p, m, at, d.Logger)
		if err != nil {
			return err
		}
		return wait(ctx)
	})
	if errors.Is(err, journals.ErrLost) {
		// A deleted topic cannot be repaired, so a retry would block the producer until it expires.
		d.Logger.Warn().Err(err).Str("transactional_id", m.TransactionalID).Str("topic", at.Topic).Int32("partition", at.Partition).
			Bool("commit", m.Commit).Msg("a soft-deleted partition is damaged, and gets its transaction marker after a repair")
		return takeovers.StoreMarker(ctx, topic, at.Partition, storageMarker(m))
	}
	return err
}

func (d *Deleted) checkClosed(id uuid.UUID) error {
	if d.IsOpen(id) {
		return errStillOpen
	}
	return nil
}

// lock keeps the transactions of this broker from fencing each other in a partition.
func (d *Deleted) lock(ctx context.Context, key peer.Key) (unlock func(), err error) {
	released := make(chan struct{})
	for ctx.Err() == nil {
		other, taken := d.busy.LoadOrStore(key, released)
		if !taken {
			return func() {
				d.busy.Delete(key)
				close(released)
			}, nil
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
		}
	}
	return nil, context.Cause(ctx)
}
