package statuspage

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	maxMoves     = 200
	moveExamples = 3
	// moveGap separates two events with the same reason. A drain or a rebalance takes several steps.
	moveGap = 15 * time.Second
)

// Move is one event in which partitions left a broker for one reason. A failover of thousands of
// partitions is one Move.
type Move struct {
	Time       time.Time `json:"time"` // of its last step
	From       int32     `json:"from"`
	To         []int32   `json:"to"`
	Reason     string    `json:"reason"`
	Partitions int       `json:"partitions"`
	Slots      int       `json:"slots"` // of the coordinator
	Examples   []string  `json:"examples"`
}

// partitionMove is one leader change. The coordinator's slots have no topic.
type partitionMove struct {
	active.Move
	topic     *assignment.Topic
	partition int32
}

func (m partitionMove) label() string {
	if m.topic == nil {
		return fmt.Sprintf("coordinator-%d", m.partition)
	}
	return fmt.Sprintf("%s-%d", m.topic.Name, m.partition)
}

// recentMoves summarizes the controller's history of leader changes, the newest first.
func recentMoves(a *assignment.Assignment, history func(assignment.Key) []active.Move) []Move {
	var all []partitionMove
	collect := func(topic *assignment.Topic, key assignment.Key, partitions []assignment.Partition) {
		for i, p := range partitions {
			if p.Moved == nil {
				continue
			}
			key.Partition = int32(i)
			for _, m := range history(key) {
				if m.From != assignment.NoBroker { // the first leader of a new partition is no move
					all = append(all, partitionMove{m, topic, key.Partition})
				}
			}
		}
	}
	for _, t := range a.Topics() {
		if t.State == assignment.Live {
			collect(t, assignment.Key{Topic: t.ID}, t.Partitions)
		}
	}
	collect(nil, active.Slot(0), a.Slots)
	slices.SortStableFunc(all, func(a, b partitionMove) int { return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.From, b.From)) })
	return groupMoves(all)
}

// groupMoves needs the newest move first.
func groupMoves(all []partitionMove) []Move {
	type cause struct {
		from   int32
		reason string
	}
	type event struct {
		index int
		began time.Time
	}
	var moves []Move
	events := map[cause]event{}
	for _, m := range all {
		e, known := events[cause{m.From, m.Reason}]
		if !known || e.began.Sub(m.Time) > moveGap {
			if len(moves) == maxMoves {
				break
			}
			// Moves to a broker before and after it lost its partitions are different events.
			maps.DeleteFunc(events, func(_ cause, later event) bool { return slices.Contains(moves[later.index].To, m.From) })
			e.index = len(moves)
			moves = append(moves, Move{Time: m.Time, From: m.From, Reason: m.Reason})
		}
		events[cause{m.From, m.Reason}] = event{e.index, m.Time}
		move := &moves[e.index]
		if m.topic == nil {
			move.Slots++
		} else {
			move.Partitions++
		}
		if at, found := slices.BinarySearch(move.To, m.To); !found {
			move.To = slices.Insert(move.To, at, m.To)
		}
		if len(move.Examples) < moveExamples {
			move.Examples = append(move.Examples, m.label())
		}
	}
	return moves
}
