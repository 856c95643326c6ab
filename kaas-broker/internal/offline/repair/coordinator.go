package repair

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/slotreplay"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// coordinatorState is the replay of all slots. They share a volume, so they agree with each other.
type coordinatorState struct {
	slots   []*slotState
	commits slotreplay.Commits
}

type slotState struct {
	slotreplay.State

	log *slot.Slot
}

func readSlots(ctx context.Context, partitions []*storage.Partition) (*coordinatorState, error) {
	state := &coordinatorState{commits: slotreplay.Commits{}}
	for number, p := range partitions {
		s := &slotState{State: slotreplay.New()}
		var err error
		s.log, err = slot.Open(ctx, p, s.Apply, slot.Options{})
		if err != nil {
			state.close()
			return nil, fmt.Errorf("read coordinator partition %d: %w", number, adviseRepair(err, declare.CoordinatorTopic, number))
		}
		state.slots = append(state.slots, s)
		state.commits.Add(s.State)
	}
	return state, nil
}

func (c *coordinatorState) close() {
	for _, s := range c.slots {
		s.log.Close()
	}
}

// write appends batches, and waits until they are durable.
func (s *slotState) write(ctx context.Context, batches [][]slot.Record) error {
	for _, records := range batches {
		s.log.Lock()
		pending, err := s.log.Append(records...)
		s.log.Unlock()
		if err == nil {
			err = pending.Wait(ctx)
		}
		if err != nil {
			return fmt.Errorf("write to the coordinator's log: %w", err)
		}
	}
	return nil
}

// abortUndecided ends the transactions in the coordinator before any partition aborts them. Brokers
// that start after a failed repair can then commit none that is aborted in a partition.
func (c *coordinatorState) abortUndecided(ctx context.Context) error {
	undecided := func(t txn.Transaction) bool { return t.State != txn.PrepareCommit && t.State != txn.PrepareAbort }
	if err := c.forgetTransactions(ctx, undecided); err != nil {
		return err
	}
	for _, s := range c.slots {
		for _, group := range slices.Sorted(maps.Keys(s.Offsets)) {
			if err := s.write(ctx, c.commits.CompleteStaged(group, s.Offsets[group])); err != nil {
				return err
			}
		}
	}
	return nil
}

// forgetTransactions removes transactional ids, so that each gets a new producer id. With the
// old one, a partition from a later snapshot would fence the producer and ignore its markers.
func (c *coordinatorState) forgetTransactions(ctx context.Context, match func(txn.Transaction) bool) error {
	for _, s := range c.slots {
		var records []slot.Record
		for id, t := range s.Transactions {
			if match(t) {
				records = append(records, slot.Record{Key: slot.TransactionKey(id)})
				delete(s.Transactions, id)
			}
		}
		if err := s.write(ctx, slices.Collect(slot.Pieces(records))); err != nil {
			return err
		}
	}
	return nil
}

// repairOffsets moves offsets back to the log end.
// A consumer beyond the end would reset its position, or skip the next records without an error.
func (r *repair) repairOffsets(ctx context.Context, state *coordinatorState) error {
	for _, s := range state.slots {
		if err := s.write(ctx, slices.Collect(slot.Pieces(r.rewindShares(s.Shares)))); err != nil {
			return err
		}
		for _, group := range slices.Sorted(maps.Keys(s.Offsets)) {
			if err := s.write(ctx, slices.Collect(slot.Pieces(r.rewind(group, s.Offsets[group])))); err != nil {
				return err
			}
		}
	}
	return nil
}

// rewind returns the records that replace a group's offsets beyond the log end, also in deleted
// topics, which can return.
func (r *repair) rewind(group string, offsets *offset.Offsets) (records []slot.Record) {
	for _, at := range offsets.Partitions() {
		for _, committed := range offsets.Versions(at) {
			id := committed.TopicID
			if row, found := r.Assignments.Current().Named(at.Topic); found && id == uuid.Nil {
				id = row.ID
			}
			end, known := r.ends[partitionID{id, at.Partition}]
			if !known || committed.Offset <= end {
				continue
			}
			r.reportLossf("group %s: offset of %s-%d moved back from %d to the log end, %d", group, at.Topic, at.Partition, committed.Offset, end)
			committed.Offset, committed.LeaderEpoch = end, -1
			offsets.Replace(at, committed)
			records = append(records, offsets.Record(group, at))
		}
	}
	return records
}
