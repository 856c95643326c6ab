package delivery

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Partitions finds the partitions that this broker leads.
type Partitions interface {
	// Partition never blocks. Every partition that is not led here is an error, also one of a topic
	// that is not known: a peer.NotHereError names the leader.
	Partition(topic uuid.UUID, index int32) (*storage.Partition, error)
}

// Local writes markers into the partitions that this broker leads.
type Local struct {
	Partitions Partitions
	Logger     zerolog.Logger
}

// WriteMarkers appends all markers before it waits for the first: partitions sync side by side. A
// result is nil when the marker is durable, or nothing is left to mark because an administrator has
// ended the transaction.
func (l Local) WriteMarkers(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	errs := make([]error, len(to))
	waits := make([]func(context.Context) error, len(to))
	for i, at := range to {
		waits[i], errs[i] = l.mark(m, at)
	}
	for i, wait := range waits {
		if errs[i] == nil {
			errs[i] = wait(ctx)
		}
		if errs[i] != nil {
			errs[i] = fmt.Errorf("partition %s-%d: %w", to[i].Topic, to[i].Partition, errs[i])
		}
	}
	return errs
}

func (l Local) mark(m coordinator.Marker, at coordinator.TransactionPartition) (func(context.Context) error, error) {
	p, err := l.Partitions.Partition(at.TopicID, at.Partition)
	if err != nil {
		return nil, err
	}
	return appendMarker(p, m, at, l.Logger)
}

// appendMarker begins to write one marker, and returns how to wait for what its answer rests on.
func appendMarker(
	p *storage.Partition, m coordinator.Marker, at coordinator.TransactionPartition, logger zerolog.Logger,
) (func(context.Context) error, error) {
	ticket, err := p.AppendMarker(storageMarker(m))
	switch {
	case err == nil:
		return ticket.WaitDurable, nil
	case errors.Is(err, storage.ErrProducerEpoch) && !isOpen(p, m.ProducerID):
		// An administrator has ended the transaction with a later epoch. The marker would be
		// refused for ever.
		logger.Warn().Err(err).Str("transactional_id", m.TransactionalID).Str("topic", at.Topic).Int32("partition", at.Partition).
			Msg("transaction had been ended by an administrator")
		end := p.Offsets().LogEnd
		return func(ctx context.Context) error { return awaitWatermark(ctx, p, end) }, nil
	}
	return nil, err
}

func storageMarker(m coordinator.Marker) storage.MarkerAppend {
	return storage.MarkerAppend{
		ProducerID: m.ProducerID, Epoch: m.ProducerEpoch,
		Marker: batch.Marker{Commit: m.Commit, CoordinatorEpoch: m.CoordinatorEpoch, Identity: m.Identity, HasIdentity: true},
	}
}

// isOpen reports whether a producer has a transaction open in a partition.
func isOpen(p *storage.Partition, producerID int64) bool {
	state, found := p.Producer(producerID)
	return found && state.TransactionStart >= 0
}

// awaitWatermark waits until everything below an offset is durable. What is not may be lost with
// the leadership, and the administrator's marker with it: then the transaction is open again.
func awaitWatermark(ctx context.Context, p *storage.Partition, offset int64) error {
	moved := make(chan struct{}, 1)
	stop := p.Watch(moved)
	defer stop()
	for p.Offsets().HighWatermark < offset {
		select {
		case <-moved:
		case <-p.Done():
			return p.Err()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
