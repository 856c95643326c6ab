package api

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Append implements peer.Appender for the partitions that this broker leads. The batch passes the
// checks of a Produce request, but needs no ACL and may go to an internal topic. It is always synced,
// because the sender forgets it afterwards.
func (h *Handlers) Append(ctx context.Context, to peer.Key, records batch.Batch) error {
	topic, known := h.Catalog.Snapshot().ByID(to.Topic)
	if !known {
		return peer.ErrNotHere
	}
	pending := pendingAppend{sent: &kmsg.ProduceRequestTopicPartition{Partition: to.Partition, Records: records}, topic: topic}
	partition, err := h.partition(topic, to.Partition)
	pending.found(partition, err, h.Limits)
	if pending.err != nil {
		return pending.err
	}
	// The timestamps are from another broker's clock. A refusal for them would drop dead letters
	// whenever two clocks differ.
	rules := topic.Effective.Rules(math.MaxInt16, h.Now())
	rules.MaxBefore = math.MaxInt64
	rules.MaxAfter = math.MaxInt64
	valid, err := h.Decompression.Validate(ctx, records, rules, h.DecodeCounters)
	if _, rejected := errors.AsType[*batch.RejectedError](err); rejected {
		return fmt.Errorf("%w: %w", peer.ErrInvalidRecords, err)
	} else if err != nil {
		return err
	}
	ticket, err := h.appendValid(&pending, valid, storage.AppendOptions{Sync: true})
	if err != nil {
		return err
	}
	return ticket.WaitDurable(ctx)
}
