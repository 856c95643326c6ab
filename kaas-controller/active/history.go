package active

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// movesKept is how many moves of a partition are remembered.
const movesKept = 8

// Move is one reassignment of a partition to another broker.
type Move struct {
	Time     time.Time
	From, To int32  // node ids; From is assignment.NoBroker or an unknown id if no broker had it
	Reason   string // a sentence for operators, without a final period
}

// Moves returns up to movesKept moves of a partition or slot, the latest last. The history is kept
// in memory, so of the moves under earlier controllers it has only the last one, which the
// assignment stores.
func (o *Controller) Moves(key Key) []Move {
	current := o.options.Assignments.Current()
	var rows []assignment.Partition
	if key.IsSlot() {
		rows = current.Slots
	} else if t, found := current.Topic(key.Topic); found {
		rows = t.Partitions
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	moves := o.history[key]
	exists := key.Partition >= 0 && int(key.Partition) < len(rows)
	if len(moves) > 0 || !exists {
		return slices.Clone(moves)
	}
	return earlier(rows[key.Partition])
}

// earlier returns the partition's last move as the assignment stores it, if there is one.
func earlier(row assignment.Partition) []Move {
	if row.Moved == nil {
		return nil
	}
	return []Move{{Time: row.Moved.Time, From: row.Moved.From, To: row.Assigned, Reason: row.Moved.Reason}}
}

// remember adds a move to a partition's history. before is the partition's row in the assignment
// prior to the move. The caller holds o.mu.
func (o *Controller) remember(key Key, before assignment.Partition, m Move) {
	moves := o.history[key]
	if len(moves) == 0 {
		moves = earlier(before)
	}
	o.history[key] = appendBounded(moves, movesKept, m)
}

// forgetMoves drops the history of partitions that are gone. It does so only once the history has
// more entries than there are partitions, which bounds the memory without a scan in every plan.
func (o *Controller) forgetMoves(all []table) {
	if len(o.history) <= o.loop.partitions {
		return
	}
	kept := make(map[Key][]Move, o.loop.partitions)
	for _, t := range all {
		for p := range t.next {
			if moves, found := o.history[t.key(p)]; found {
				kept[t.key(p)] = moves
			}
		}
	}
	o.history = kept
}
