package coordinator

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// membership is the part of a group that depends on its protocol: a *classicGroup, *consumerGroup,
// *shareGroup or *streamsGroup. Migration replaces it, and the group's offsets stay. All methods
// are called under the slot's lock.
type membership interface {
	groupType() group.Type
	protocolType() string
	state() group.State
	size() int
	// isVacant reports whether the group has no member and expects none.
	isVacant() bool

	// The requests of the classic protocol, which consumer groups serve too.
	join(r group.JoinRequest) pending[group.JoinResult]
	sync(r group.SyncRequest) pending[group.SyncResult]
	heartbeat(who group.Identity) error
	leave(members []group.LeaveRequest) []error
	describe() group.Description

	checkCommit(who group.Identity, transactional bool, offsets []CommitOffset) error
	checkFetch(who group.Identity) error
	// usesEpochs reports whether the id is that of a member with an epoch instead of a generation.
	usesEpochs(memberID string) bool
	// mayDelete says whether the offsets of a topic may be deleted now.
	mayDelete(topic string) error
	// use says how the group uses its offsets, for their expiry.
	use() offset.Use

	// evict removes the members that may consume a topic of this name.
	evict(topic string)
	// shortenSessions counts an outage of the coordinator against the members' sessions.
	shortenSessions(outage time.Duration)
	// summarize adds what is particular to the type, with the members if the budget allows. It
	// returns how many members and partitions it has added.
	summarize(s *GroupSummary, budget int) int

	// tombstones returns the records that remove the membership from the slot.
	tombstones() []slot.Record
	// close stops the timers and answers waiting requests with err. It stores nothing.
	close(err error)
}

// pending is the answer to a JoinGroup or SyncGroup request, which may not be made yet.
type pending[T any] interface {
	Wait(ctx context.Context) (group.Answer[T], error)
}

// answered is a pending answer that was made at once.
type answered[T any] group.Answer[T]

// answerNow needs the lock.
func answerNow[T any](led *leadership, result T) pending[T] {
	return answered[T]{Result: result, Rests: led.Barrier(), At: time.Now()}
}

// Wait returns the answer.
func (a answered[T]) Wait(context.Context) (group.Answer[T], error) { return group.Answer[T](a), nil }

// consumerGroup returns the group with this id if it is of the consumer protocol, or nil. The
// caller holds the lock.
func (l *leadership) consumerGroup(id string) *consumerGroup {
	if e := l.groups[id]; e != nil {
		g, _ := e.membership.(*consumerGroup)
		return g
	}
	return nil
}
