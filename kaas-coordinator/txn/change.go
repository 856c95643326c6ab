package txn

import (
	"math"
	"slices"
)

// Add makes partitions and groups part of the producer's transaction, and begins one if need be
// (AddPartitionsToTxn, AddOffsetsToTxn).
func (t Transaction) Add(p Producer, partitions []Partition, groups []string, at Moment) Step {
	if err := t.check(p); err != nil {
		return t.refuse(err)
	}
	if t.State.IsDecided() {
		return t.refuse(ErrConcurrentTransactions)
	}
	if t.State == Ongoing && t.hasAll(partitions, groups) {
		return Step{Next: t}
	}
	next := t
	if t.State != Ongoing {
		next.State, next.Start = Ongoing, at.Now.UnixMilli()
	}
	// A group proves nothing: franz-go adds it explicitly if TxnOffsetCommit v5 is not offered.
	next.V2 = t.V2 && len(partitions) == 0
	next.Partitions = sortedPartitions(slices.Concat(t.Partitions, partitions))
	next.Groups = sortedGroups(slices.Concat(t.Groups, groups))
	return change(next, at)
}

func sortedPartitions(partitions []Partition) []Partition {
	slices.SortFunc(partitions, comparePartitions)
	return slices.Compact(partitions)
}

func sortedGroups(groups []string) []string {
	slices.Sort(groups)
	return slices.Compact(groups)
}

// End decides the producer's transaction (TransactionCoordinator.endTransaction). What has been
// decided so already is granted again.
func (t Transaction) End(p Producer, commit bool, at Moment) Step {
	if err := t.check(p); err != nil {
		return t.refuse(err)
	}
	switch t.State {
	case Ongoing:
		next := t
		next.V2 = false
		return next.decide(commit, at)
	case prepared(commit):
		return t.refuse(ErrConcurrentTransactions)
	case completed(commit):
		return Step{Next: t}
	default:
		return t.refuse(ErrInvalidState)
	}
}

func (t Transaction) decide(commit bool, at Moment) Step {
	next := t
	next.State, next.Identity = prepared(commit), at.Next
	next.Downgraded = t.Downgraded && !commit
	return change(next, at)
}

// Fence aborts an open transaction with a higher epoch than its producer has, so that what this
// still sends counts nowhere.
func (t Transaction) Fence(at Moment) Step {
	if t.State != Ongoing {
		return t.refuse(ErrInvalidState)
	}
	return t.raiseEpoch().decide(false, at)
}

// raiseEpoch fences the requests of the current epoch. A producer of the second protocol may ask
// for the new one.
func (t Transaction) raiseEpoch() Transaction {
	next := t
	if !t.isExhausted() {
		next.Producer.Epoch++
	}
	next.LastEpoch = -1
	// Register returns the current epoch to a producer that names LastEpoch, also in earlier
	// releases, and no producer may get the highest.
	if t.V2 && !next.isExhausted() {
		next.LastProducerID, next.LastEpoch = t.Producer.ID, t.Producer.Epoch
	}
	return next
}

// isExhausted reports whether the epoch is the highest, which only markers carry.
func (t Transaction) isExhausted() bool { return t.Producer.Epoch == math.MaxInt16 }

// Complete ends a decided transaction whose markers are all placed.
func (t Transaction) Complete(at Moment) Step {
	if !t.State.IsDecided() {
		return t.refuse(ErrInvalidState)
	}
	next := t
	next.State = completed(t.Commits())
	next.Partitions, next.Groups, next.Identity = nil, nil, -1
	return change(next, at)
}
