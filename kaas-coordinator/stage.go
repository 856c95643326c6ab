package coordinator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// StageRequest is what a transaction will commit for a group.
type StageRequest struct {
	TransactionalID string
	Producer        Producer
	Identity        group.Identity // of the consumer (KIP-447); generation -1 without a member id: a standalone consumer
	Offsets         []CommitOffset
	// AddGroup adds the group to the transaction, as the second protocol of KIP-890 does (v5),
	// whatever SkipVerification says.
	AddGroup bool
	// ExactErrors is set from v6 (KIP-1319): a member gets ErrGroupNotFound or consumer.ErrStaleEpoch
	// where older producers get group.ErrIllegalGeneration.
	ExactErrors bool
	// Abandoned is as in CommitRequest.
	Abandoned func() bool
}

// StageOffsets is a TxnOffsetCommit request: the offsets become the group's when the transaction
// commits, save for partitions that a plain commit came to later. It returns when that is durable.
// The first offsets of a producer are taken only if its transaction, as its coordinator knows it,
// is open and has the group, or once the group is durably added. The results are as for Commit.
// For delayed requests, see [WithConnection].
//
// Errors: ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, those of package group for commits,
// ErrInvalidProducerEpoch, ErrInvalidTransactionState, ErrInvalidProducerIDMapping,
// ErrInvalidTransactionRequest, group.ErrNotAvailable when the transaction's coordinator cannot say
// or there is no disk space, and ctx's. With AddGroup also ErrConcurrentTransactions and
// ErrFeatureDisabled.
func (c *Coordinator) StageOffsets(ctx context.Context, id string, r StageRequest) ([]error, error) {
	arrived := time.Now()
	id, err := groupID(id)
	if err != nil {
		return nil, err
	}
	led, err := c.enterUnlessStalled(id)
	if err != nil {
		return nil, err
	}
	asks := r.AddGroup || !c.transactions.Load().SkipVerification
	if asks && !led.isStaging(id, r.Producer) {
		last := led.lastMarker(r.Producer.ID)
		led.Unlock()
		openAt, err := c.admitGroup(ctx, id, r)
		if err != nil {
			return nil, err
		}
		if err := led.enter(); err != nil {
			return nil, err
		}
		// The marker ended the transaction that was asked about, or a later one: offsets staged now
		// would never be committed or aborted. A marker below openAt ended an earlier one.
		if marker := led.lastMarker(r.Producer.ID); marker != last && marker >= openAt {
			led.Unlock()
			return nil, ErrInvalidTransactionState
		}
	}
	answer, err := c.stage(ctx, led, id, r, c.options.Stamp())
	led.Unlock()
	if err != nil {
		return nil, err
	}
	return c.awaitCertainInTime(ctx, led, answer, arrived)
}

// isStaging reports whether the producer is known to have an open transaction here. The caller
// holds the lock.
func (l *leadership) isStaging(id string, p Producer) bool {
	e := l.groups[id]
	if e == nil {
		return false
	}
	epoch, found := e.staging[p.ID]
	return found && epoch == p.Epoch
}

// admitGroup asks the transaction's coordinator to verify or add the group. openAt is -1 for a
// verification. Errors become those that a consumer knows, as in Kafka.
func (c *Coordinator) admitGroup(ctx context.Context, id string, r StageRequest) (openAt int64, err error) {
	v := Verification{TransactionalID: r.TransactionalID, Producer: r.Producer, Group: id}
	openAt = -1
	if r.AddGroup {
		openAt, err = c.add(ctx, v)
	} else {
		_, err = c.verify(ctx, v)
	}
	switch {
	case errors.Is(err, ErrProducerFenced):
		return -1, fmt.Errorf("%w: %w", ErrInvalidProducerEpoch, err)
	case errors.Is(err, ErrConcurrentTransactions) && r.AddGroup:
		return -1, err
	case errors.Is(err, ErrConcurrentTransactions), errors.Is(err, ErrLoading), errors.Is(err, ErrNotCoordinator):
		return -1, fmt.Errorf("%w: transaction: %w", group.ErrNotAvailable, err)
	}
	return openAt, err
}

// stage appends what can be taken. The caller holds the lock.
func (c *Coordinator) stage(ctx context.Context, led *leadership, id string, r StageRequest, now time.Time) (committed, error) {
	if refusal := led.checkCommitter(id, CommitRequest{Identity: r.Identity, RequireGroup: r.ExactErrors}); refusal != nil {
		return committed{refusal: refusal, rests: led.Barrier()}, nil //nolint:nilerr // a refusal must be certain too
	}
	answer, accepted := c.judge(led, id, CommitRequest{Identity: r.Identity, Offsets: r.Offsets, Abandoned: r.Abandoned}, true)
	if !r.ExactErrors && errors.Is(answer.refusal, consumer.ErrStaleEpoch) {
		answer.refusal = group.ErrIllegalGeneration
	}
	if len(accepted) == 0 {
		return answer, nil
	}
	if err := led.checkStaging(ctx, r); err != nil {
		return answer, err
	}
	values, records := led.encode(accepted, -1, now, func(at offset.Partition, c offset.Committed) slot.Record {
		value := c.AppendJSON(make([]byte, 0, usualValue+len(c.Metadata)))
		return slot.Record{Key: slot.PendingKey(id, r.Producer.ID, at.Topic, at.Partition), Value: value}
	})
	if err := led.mayBorrow(memoryOfRecords(records)); err != nil {
		return answer, err
	}
	rests, err := led.slot.Append(records...)
	if err != nil {
		return answer, appendError(err)
	}
	e := led.group(id)
	for i, o := range accepted {
		e.offsets.Stage(r.Producer.ID, o.Partition, values[i])
	}
	if e.staging == nil {
		e.staging = make(map[int64]int16)
	}
	e.staging[r.Producer.ID] = r.Producer.Epoch
	led.noteStaged(r.Producer.ID, id)
	answer.rests, answer.appended = rests, true
	return answer, nil
}
