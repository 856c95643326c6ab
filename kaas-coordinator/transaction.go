package coordinator

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// transaction is what a slot knows of a transactional id.
type transaction struct {
	txn.Transaction
	offset int64 // of its last append in the slot's log
	bytes  int32 // about the size of that record
	stale  bool  // a later state may have been lost, see retireProducer

	inherited   bool           // its epoch was given out before this leadership began
	connections *connectionSet // nil if none is known, see keepConnections
}

// transactionKeyBytes is about what a record takes beside its id and value.
const transactionKeyBytes = 40

func newTransaction(id string, t txn.Transaction, value []byte, offset int64) *transaction {
	return &transaction{Transaction: t, offset: offset, bytes: int32(transactionKeyBytes + len(id) + len(value))}
}

// openTransaction has what only an ongoing or decided transaction needs. Most ids are idle.
type openTransaction struct {
	*transaction
	rests slot.Pending // its last append
	// complete is closed when the markers of a decision are placed; nil unless it is decided.
	complete chan struct{}
	// since is when it began, by this process's monotonic clock: Start is a time of day, which may
	// be set.
	since time.Time
}

// hasTimedOut reports whether the transaction is open for longer than its producer wanted.
func (t *openTransaction) hasTimedOut(now time.Time) bool {
	return t.State == txn.Ongoing && now.Sub(t.since) > t.Timeout
}

// noteOpen follows a change of a transaction, which began at since unless it was ongoing already.
// The caller holds the lock.
func (l *leadership) noteOpen(id string, t *transaction, rests slot.Pending, since time.Time) {
	if before := l.open[id]; before != nil && before.complete != nil {
		close(before.complete)
	} else if before != nil {
		since = before.since
	}
	if t.State.IsIdle() {
		delete(l.open, id)
		return
	}
	l.open[id] = &openTransaction{transaction: t, rests: rests, since: since}
	if t.State.IsDecided() {
		l.open[id].complete = make(chan struct{})
	}
}
