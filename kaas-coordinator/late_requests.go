package coordinator

// An EndTxn request is judged by the connectionSet of its transactional id, and a TxnOffsetCommit
// request by that of its producer in the group's slot. The two are separate, because different
// brokers may lead the slots. Neither is stored.

import (
	"context"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// Clients retry the first two. No client receives the third.
var (
	errLateEnd       = fmt.Errorf("%w: the request may belong to an earlier transaction", ErrConcurrentTransactions)
	errLateOffsets   = fmt.Errorf("%w: the request may have been overtaken by its retry", ErrLoading)
	errClosedOffsets = fmt.Errorf("%w: the client has disconnected", group.ErrNotAvailable)
)

// noteAdd records the connection of an AddPartitionsToTxn or AddOffsetsToTxn request, and returns
// its step. The request that begins a transaction may itself be late, but the producer's own follows
// before it writes.
func (s *connectionSet) noteAdd(ctx context.Context, t txn.Transaction, step txn.Step) txn.Step {
	from, known := connectionOf(ctx)
	switch {
	case !known || step.Refusal != nil:
	case t.State == txn.Ongoing:
		s.add(from)
	default:
		s.reset(from)
	}
	return step
}

// checkEnd returns the step of an EndTxn request, or a refusal if it would decide the transaction
// and may be late.
func (s *connectionSet) checkEnd(ctx context.Context, t txn.Transaction, step txn.Step) txn.Step {
	from, known := connectionOf(ctx)
	if !known {
		return step
	}
	decides := t.State == txn.Ongoing && step.Changed
	if decides && !s.admit(from) {
		return txn.Step{Next: t, Refusal: errLateEnd}
	}
	if decides || step.Refusal == nil {
		s.reset(from)
	}
	return step
}

// connections returns what is known of the connections of a transactional id. The caller holds the
// lock.
func (l *leadership) connections(id string) *connectionSet {
	switch t := l.transactions[id]; {
	case t != nil && t.connections != nil:
		return t.connections
	case t != nil && t.inherited:
		return new(l.inheritedConnections())
	}
	return &connectionSet{}
}

// inheritedConnections is the set of a producer that an earlier leader of the slot has served. A
// delayed request can only be on its way to this process if clients were sent here before. That is
// certain after a leadership, and otherwise takes a takeover that has failed.
func (l *leadership) inheritedConnections() connectionSet {
	if l.returned {
		return connectionSet{since: l.began}
	}
	return connectionSet{suspected: l.began}
}

// keepConnections keeps nothing for most idle ids, because the request that begins the next
// transaction resets the set. A producer of the second protocol sends no such request, and may
// fall back to the old EndTxn.
func (t *transaction) keepConnections(s *connectionSet) {
	if !t.State.IsIdle() || (t.V2 && s != nil && len(s.current) > 0) {
		t.connections = s
	}
}

// continueEpoch takes over from the id's previous state. A new epoch fences all earlier requests.
func (t *transaction) continueEpoch(before *transaction) {
	if t.Producer == before.Producer {
		t.inherited = before.inherited
		t.keepConnections(before.connections)
	}
}

// stagingSet is the connectionSet of a producer's TxnOffsetCommit requests to a slot. It lasts for
// the epoch, because no other request of the next transaction reaches this slot first.
type stagingSet struct {
	connectionSet
	epoch int16
}

// checkStaging refuses a TxnOffsetCommit request that may be late. The caller holds the lock.
func (l *leadership) checkStaging(ctx context.Context, r StageRequest) error {
	from, known := connectionOf(ctx)
	if !known {
		return nil
	}
	if !r.AddGroup && from.isClosed() {
		return errClosedOffsets
	}
	set := l.stagingSetOf(r)
	if !set.admit(from) {
		return errLateOffsets
	}
	set.reset(from)
	return nil
}

// noteAddForStaging records the connection of a granted AddOffsetsToTxn request in the group's slot, if
// this process leads that too. A client with one connection then needs no retry after an abort.
func (c *Coordinator) noteAddForStaging(ctx context.Context, groupID string, p Producer) {
	from, known := connectionOf(ctx)
	if !known {
		return
	}
	led, err := c.enter(groupID)
	if err != nil {
		return
	}
	defer led.Unlock()
	led.stagingSetOf(StageRequest{Producer: p}).add(from)
}

// stagingSetOf returns the set of the request's epoch. The caller holds the lock.
func (l *leadership) stagingSetOf(r StageRequest) *stagingSet {
	set := l.stagingSets[r.Producer.ID]
	if set == nil || set.epoch != r.Producer.Epoch {
		set = l.newStagingSet(r)
		l.stagingSets[r.Producer.ID] = set
	}
	return set
}

// newStagingSet looks in the log for earlier requests of the epoch. A marker of the second protocol
// has the next transaction's epoch, and so shows none.
func (l *leadership) newStagingSet(r StageRequest) *stagingSet {
	set := &stagingSet{epoch: r.Producer.Epoch}
	mark, found := l.marks[r.Producer.ID]
	marked := found && mark.Epoch == r.Producer.Epoch && !r.AddGroup
	if marked || l.stagedGroups[r.Producer.ID] != nil {
		set.connectionSet = l.inheritedConnections()
	}
	if marked && !mark.Commit {
		set.suspect(time.Now())
	}
	return set
}

// suspectStaging follows an abort. The client may have aborted instead of repeating a
// TxnOffsetCommit request, and no retry has then made that request obsolete. The caller holds the lock.
func (l *leadership) suspectStaging(producerID int64) {
	if set := l.stagingSets[producerID]; set != nil {
		set.suspect(time.Now())
	}
}

// pruneStagingSets forgets the producers that the slot no longer knows. The caller holds the lock.
func (l *leadership) pruneStagingSets() {
	for producer := range l.stagingSets {
		if _, marked := l.marks[producer]; !marked && l.stagedGroups[producer] == nil {
			delete(l.stagingSets, producer)
		}
	}
}
