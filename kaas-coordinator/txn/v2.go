package txn

// The second transaction protocol of KIP-890. Every transaction has an epoch of its own, so a
// request of an ended transaction is fenced, and writing to a partition can safely add it.

// AddV2 is Add on behalf of a Produce or TxnOffsetCommit request of the second protocol. A granted
// step is always Changed, so that [Moment].Next is a durable offset at which the transaction was
// open.
func (t Transaction) AddV2(p Producer, partitions []Partition, groups []string, at Moment) Step {
	step := t.Add(p, partitions, groups, at)
	if step.Refusal != nil {
		return step
	}
	step.Next.V2 = true
	return change(step.Next, at)
}

// EndV2 decides the producer's transaction and raises the epoch. If the step is granted,
// Next.Producer is what the producer continues with. A retry gets the same result. Unlike End, it
// also aborts when no transaction is open, because the producer cannot know whether a failed write
// began one.
//
// At the last epoch the markers still need the old producer id, so the decision is refused with
// ErrConcurrentTransactions, and the retry after Complete switches to a new id. fresh is that id;
// with -1 the refusal may be ErrProducerIDNeeded.
func (t Transaction) EndV2(p Producer, commit bool, fresh int64, at Moment) Step {
	if t.endedEpochOf(p) {
		return t.endAgain(commit, fresh, at)
	}
	if err := t.check(p); err != nil {
		return t.refuse(err)
	}
	switch {
	case t.isExhausted():
		return t.refuse(ErrProducerFenced) // no producer was given this epoch
	case t.State.IsDecided():
		return t.refuse(ErrConcurrentTransactions)
	case t.State != Ongoing && commit:
		return t.refuse(ErrInvalidState)
	}
	next := t
	next.V2 = true
	if t.State != Ongoing {
		next.Start = at.Now.UnixMilli()
	}
	step := next.raiseEpoch().decide(commit, at)
	if t.State != Ongoing {
		step = step.Next.Complete(at) // no markers are owed
	}
	if step.Next.isExhausted() {
		step.Refusal = ErrConcurrentTransactions
	}
	return step
}

// RaisedEpoch reports whether the last transaction ended in the second protocol, with an epoch one
// above that of its records. It is false once the next transaction has begun.
func (t Transaction) RaisedEpoch() bool {
	return t.endedEpochOf(Producer{ID: t.Producer.ID, Epoch: t.Producer.Epoch - 1})
}

// endedEpochOf reports whether the last decision raised the epoch of p, and nothing has begun
// since.
func (t Transaction) endedEpochOf(p Producer) bool {
	switch {
	case !t.V2 || t.State == Ongoing || t.State == Empty:
		return false
	case t.isExhausted():
		return p == Producer{ID: t.Producer.ID, Epoch: lastEpoch}
	}
	return t.LastEpoch >= 0 && p == Producer{ID: t.LastProducerID, Epoch: t.LastEpoch}
}

// endAgain answers a producer whose transaction is already decided: by its own request, or by a
// timeout.
func (t Transaction) endAgain(commit bool, fresh int64, at Moment) Step {
	switch {
	case t.State == prepared(commit):
		return t.refuse(ErrConcurrentTransactions)
	case t.State != completed(commit):
		return t.refuse(ErrInvalidState)
	case !t.isExhausted():
		return Step{Next: t}
	case fresh < 0:
		return t.refuse(ErrProducerIDNeeded)
	}
	next := t
	next.Producer = Producer{ID: fresh}
	next.LastProducerID, next.LastEpoch = t.Producer.ID, lastEpoch
	return change(next, at)
}
