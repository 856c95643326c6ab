// Package slotreplay reads offsets, transactions and share states from coordinator partitions that
// no coordinator serves: those of a stopped cluster, or of a snapshot.
package slotreplay

import (
	"fmt"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// State is the replay of one coordinator partition.
type State struct {
	Offsets      map[string]*offset.Offsets // by group
	Transactions map[string]txn.Transaction // by transactional id
	Shares       map[slot.Key]Share
}

// Share is what a share group has stored for one partition.
type Share struct {
	share.State

	TopicID uuid.UUID
}

// New returns the state of an empty partition.
func New() State {
	return State{make(map[string]*offset.Offsets), make(map[string]txn.Transaction), make(map[slot.Key]Share)}
}

// Apply is the argument of slot.Open. It ignores the other kinds of records.
func (s State) Apply(record slot.Record, _ int64) (err error) {
	id := record.Key.ID
	switch kind := record.Key.Kind; {
	case kind == slot.KindOffset || kind == slot.KindPending:
		if s.Offsets[id] == nil {
			s.Offsets[id] = offset.New()
		}
		err = s.Offsets[id].Apply(record)
	case kind == slot.KindTransaction && record.Value == nil:
		delete(s.Transactions, id)
	case kind == slot.KindTransaction:
		s.Transactions[id], err = txn.Decode(record.Value)
	case kind == slot.KindSharePartition && record.Value == nil:
		delete(s.Shares, record.Key)
	case kind == slot.KindSharePartition:
		s.Shares[record.Key], err = decodeShare(record)
	}
	return err
}

func decodeShare(record slot.Record) (Share, error) {
	topicID, err := uuid.Parse(record.Key.Name)
	if err != nil {
		return Share{}, fmt.Errorf("%s: topic id: %w", record.Key.Kind, err)
	}
	state, err := share.Decode(record.Key.Kind, record.Value)
	return Share{state, topicID}, err
}

// Commits are the transactions whose commit is decided and not complete, by producer id.
type Commits map[int64]txn.Transaction

// Add adds those of one coordinator partition.
func (c Commits) Add(s State) {
	for _, t := range s.Transactions {
		if t.State == txn.PrepareCommit {
			c[t.Producer.ID] = t
		}
	}
}

// Include reports whether a producer's open transaction in a partition is one of them. If the
// partition has that decision's marker already, the open transaction is a later one.
func (c Commits) Include(producer storage.ProducerState, topic uuid.UUID, partition int32) bool {
	t, decided := c[producer.ID]
	written := t.Producer.Epoch
	if t.RaisedEpoch() {
		written--
	}
	return decided && written == producer.Epoch && t.Identity > producer.MarkerIdentity &&
		slices.ContainsFunc(t.Partitions, func(p txn.Partition) bool { return p.TopicID == topic && p.Partition == partition })
}

// CompleteStaged commits or drops a group's staged offsets, and returns the batches that say so.
func (c Commits) CompleteStaged(group string, offsets *offset.Offsets) (batches [][]slot.Record) {
	for _, producer := range offsets.Producers() {
		_, commit := c[producer]
		staged := offsets.Staged(producer)
		for _, at := range staged {
			batches = append(batches, offsets.Completion(group, producer, at, commit))
		}
		offsets.Complete(producer, staged, commit)
	}
	return batches
}
