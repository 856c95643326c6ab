package coordinator

import (
	"context"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// Connection is the client connection on which a transactional request has arrived.
type Connection struct {
	// ID is unique within the process, and not empty.
	ID string
	// Accepted is when the connection was accepted, by this process's clock.
	Accepted time.Time
	// Retries says that the client repeats a request after a retriable error. Other clients get such
	// an error only if they have used a newer connection.
	Retries bool
	// Closed reports whether the client has closed the connection. It must not block, and may be nil.
	Closed func() bool
}

type connectionKey struct{}

// WithConnection returns a context for AddPartitions, AddOffsets, EndTransaction and StageOffsets
// that names the request's connection. The coordinator then refuses a request that the network may
// have delayed beyond its retry (KAFKA-17754): EndTransaction with ErrConcurrentTransactions, and
// StageOffsets with ErrLoading. It serves the request if the same connection repeats it.
func WithConnection(ctx context.Context, from Connection) context.Context {
	return context.WithValue(ctx, connectionKey{}, from)
}

func connectionOf(ctx context.Context) (from Connection, known bool) {
	from, known = ctx.Value(connectionKey{}).(Connection)
	return from, known
}

func (c Connection) isClosed() bool { return c.Closed != nil && c.Closed() }

// Clients retry the first two on the same connection. No client receives the third.
var (
	errLateEnd       = fmt.Errorf("%w: the request may belong to an earlier transaction", ErrConcurrentTransactions)
	errLateOffsets   = fmt.Errorf("%w: the request may have been overtaken by its retry", ErrLoading)
	errClosedOffsets = fmt.Errorf("%w: the client has disconnected", group.ErrNotAvailable)
)

// connectionOrder tells a producer's current requests from delayed ones. In the first transaction
// protocol their bytes are the same, because many transactions share an epoch.
//
// It relies on two properties of clients:
//
//   - A request is overtaken only if the client has given up its connection. The next connection to
//     this broker is accepted later.
//   - A client sends nothing more on a connection that it has given up. So a request that follows
//     its own refusal on one connection is current.
//
// Refusing all older connections for good would not work: after a move of the slot, every connection
// may be older, and a client may have a pool of them.
type connectionOrder struct {
	// newest is when the producer's newest known connection was accepted.
	newest time.Time
	// unseenBefore is set if the producer may have used connections before this time that newest does
	// not cover, for example to the previous coordinator.
	unseenBefore time.Time
	// refused is the last request that was refused, and would be served if it came again.
	refused refusedRequest
}

type refusedRequest struct {
	connection string
	commit     bool // of an EndTxn request
}

// note records that the producer has used a connection.
func (o *connectionOrder) note(from Connection) {
	if from.Accepted.After(o.newest) {
		o.newest = from.Accepted
	}
}

// served records the connection of a request that is current. All that the producer has given up
// are older.
func (o *connectionOrder) served(from Connection) {
	o.note(from)
	o.unseenBefore, o.refused = time.Time{}, refusedRequest{}
}

// admit reports whether a request is served, and otherwise remembers it.
func (o *connectionOrder) admit(from Connection, commit bool) bool {
	superseded := from.Accepted.Before(o.newest)
	unseen := from.Accepted.Before(o.unseenBefore)
	if !superseded && !unseen {
		return true
	}
	if from.isClosed() {
		return false
	}
	// KafkaJS repeats neither request, so mere doubt must not fail its transaction.
	if !superseded && !from.Retries {
		return true
	}
	request := refusedRequest{connection: from.ID, commit: commit}
	repeated := o.refused == request
	o.refused = request
	return repeated
}

// noteAdd records the connection of an AddPartitionsToTxn or AddOffsetsToTxn request, and returns
// its step. Every such request counts: the one that begins a transaction may itself be late, but
// the producer's own follows before it writes.
func (o *connectionOrder) noteAdd(ctx context.Context, t txn.Transaction, step txn.Step) txn.Step {
	from, known := connectionOf(ctx)
	if !known || step.Refusal != nil {
		return step
	}
	if t.State != txn.Ongoing {
		o.unseenBefore = time.Time{}
	}
	o.note(from)
	return step
}

// checkEnd returns the step of an EndTxn request, or a refusal if it would decide the transaction
// and may be late.
func (o *connectionOrder) checkEnd(ctx context.Context, t txn.Transaction, commit bool, step txn.Step) txn.Step {
	from, known := connectionOf(ctx)
	if !known {
		return step
	}
	switch decides := t.State == txn.Ongoing && step.Changed; {
	case decides && !o.admit(from, commit):
		return txn.Step{Next: t, Refusal: errLateEnd}
	case decides:
		o.served(from)
	case step.Refusal == nil:
		o.note(from)
	}
	return step
}

// connections returns what is known of the connections of a transactional id. The caller holds the
// lock.
func (l *leadership) connections(id string) *connectionOrder {
	switch t := l.transactions[id]; {
	case t != nil && t.connections != nil:
		return t.connections
	case t != nil && t.inherited:
		return &connectionOrder{unseenBefore: l.began}
	}
	return &connectionOrder{}
}

// keepConnections keeps nothing for most idle ids, because the request that begins the next
// transaction names the current connection. A producer of the second protocol sends no such request,
// and falls back to the old EndTxn while that protocol is disabled.
func (t *transaction) keepConnections(o *connectionOrder) {
	if !t.State.IsIdle() || t.V2 && o != nil && !o.newest.IsZero() {
		t.connections = o
	}
}

// continueEpoch takes over from the id's previous state. A new epoch fences all earlier requests.
func (t *transaction) continueEpoch(before *transaction) {
	if t.Producer == before.Producer {
		t.inherited = before.inherited
		t.keepConnections(before.connections)
	}
}

// stagingOrder is the connectionOrder of a producer's TxnOffsetCommit requests to a slot. It lasts
// for the epoch, because no other request of the next transaction reaches this slot first.
type stagingOrder struct {
	connectionOrder
	epoch int16
}

// checkStaging refuses a TxnOffsetCommit request that may be late. The caller holds the lock.
func (l *leadership) checkStaging(ctx context.Context, r StageRequest) error {
	from, known := connectionOf(ctx)
	if !known {
		return nil
	}
	// A client may abort without a retry, and then no newer connection reveals the late request.
	if !r.AddGroup && from.isClosed() {
		return errClosedOffsets
	}
	order := l.stagingOrders[r.Producer.ID]
	if order == nil || order.epoch != r.Producer.Epoch {
		order = &stagingOrder{epoch: r.Producer.Epoch}
		if l.mayHaveStaged(r) {
			order.unseenBefore = l.began
		}
		l.stagingOrders[r.Producer.ID] = order
	}
	if !order.admit(from, false) {
		return errLateOffsets
	}
	order.served(from)
	return nil
}

// mayHaveStaged reports whether the log shows earlier offsets of the request's epoch. A marker of
// the second protocol has the next transaction's epoch, and so shows none.
func (l *leadership) mayHaveStaged(r StageRequest) bool {
	mark, found := l.marks[r.Producer.ID]
	return l.stagedGroups[r.Producer.ID] != nil || found && mark.Epoch == r.Producer.Epoch && !r.AddGroup
}

// forgetRefusedStaging ends the chance to repeat a request, at the end of its transaction: the
// repetition can be delayed too. The caller holds the lock.
func (l *leadership) forgetRefusedStaging(producerID int64) {
	if order := l.stagingOrders[producerID]; order != nil {
		order.refused = refusedRequest{}
	}
}

// pruneStagingOrders forgets the producers that the slot no longer knows. The caller holds the lock.
func (l *leadership) pruneStagingOrders() {
	for producer := range l.stagingOrders {
		if _, marked := l.marks[producer]; !marked && l.stagedGroups[producer] == nil {
			delete(l.stagingOrders, producer)
		}
	}
}
