package coordinator

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// heartbeatGrace is how old the check of the claim may be that a heartbeat is answered with.
const heartbeatGrace = time.Second

// Join is a JoinGroup request. It returns when the rebalance completes, with an error that is also
// the result's; the member id is worth sending even then.
//
// Errors: ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, those of package group for joins, and
// ctx's.
func (c *Coordinator) Join(ctx context.Context, id string, r group.JoinRequest) (group.JoinResult, error) {
	memberID := r.MemberID // of all that was asked, this alone is kept while the answer is waited for
	led, parked, err := c.join(id, r)
	var result group.JoinResult
	if err == nil {
		result, err = await(ctx, led, parked, r.Kept)
	}
	if err != nil {
		return refusedJoin(memberID, err), err
	}
	return result, result.Err
}

func refusedJoin(memberID string, err error) group.JoinResult {
	return group.JoinResult{Err: err, MemberID: memberID, Generation: -1}
}

// await gives the request back and waits until its answer is made and certain.
func await[T any](ctx context.Context, led *leadership, parked pending[T], release func()) (T, error) {
	if release != nil {
		release()
	}
	answer, err := parked.Wait(ctx)
	if err == nil {
		_, err = committed{rests: answer.Rests}.awaitCertain(ctx, led, answer.At)
	}
	return answer.Result, err
}

func (c *Coordinator) join(id string, r group.JoinRequest) (*leadership, pending[group.JoinResult], error) {
	id, led, err := c.enterGroup(id)
	if err != nil {
		return nil, nil, err
	}
	defer led.Unlock()
	if refusal := led.checkJoin(id, r); refusal != nil {
		return led, answerNow(led, refusedJoin(r.MemberID, refusal)), nil
	}
	return led, led.group(id).join(r), nil
}

// checkJoin refuses a join that must not reach its group. The caller holds the lock.
func (l *leadership) checkJoin(id string, r group.JoinRequest) error {
	if err := l.config.CheckSessionTimeout(r.SessionTimeout); err != nil {
		return err
	}
	// A request with a member id must not create a missing group.
	if l.groups[id] == nil && r.MemberID != "" {
		return group.ErrUnknownMember
	}
	if l.blocksJoin(id, r) {
		return errBlocked
	}
	return l.mayHaveGroup(id)
}

// Sync is a SyncGroup request. It returns when the leader has assigned, with an error that is also
// the result's. While the slot loads, the error is group.ErrRebalancing: what went on is lost and
// begins anew with a join, which older clients understand.
//
// Errors: ErrInvalidGroupID, ErrNotCoordinator, those of package group for syncs, and ctx's.
func (c *Coordinator) Sync(ctx context.Context, id string, r group.SyncRequest) (group.SyncResult, error) {
	led, parked, err := c.sync(id, r)
	if errors.Is(err, ErrLoading) {
		err = group.ErrRebalancing
	}
	var result group.SyncResult
	if err == nil {
		result, err = await(ctx, led, parked, r.Kept)
	}
	if err != nil {
		return group.SyncResult{Err: err}, err
	}
	return result, result.Err
}

func (c *Coordinator) sync(id string, r group.SyncRequest) (*leadership, pending[group.SyncResult], error) {
	if err := r.CheckProtocol(); err != nil {
		return nil, nil, err
	}
	id, led, err := c.enterGroup(id)
	if err != nil {
		return nil, nil, err
	}
	defer led.Unlock()
	e := led.groups[id]
	if e == nil {
		return led, answerNow(led, group.SyncResult{Err: group.ErrUnknownMember}), nil
	}
	return led, e.sync(r), nil
}

// Heartbeat is a Heartbeat request. While the slot loads it is taken: the members' sessions begin
// anew with the slot.
//
// Errors: ErrInvalidGroupID, ErrNotCoordinator, those of package group for heartbeats, and ctx's.
func (c *Coordinator) Heartbeat(ctx context.Context, id string, member group.Identity) error {
	id, err := groupID(id)
	if err != nil {
		return err
	}
	_, err = runHeartbeat(ctx, c, id, func(led *leadership) (any, bool, error) { return nil, false, led.heartbeat(id, member) })
	if errors.Is(err, ErrLoading) {
		return nil
	}
	return err
}

// heartbeat needs the lock.
func (l *leadership) heartbeat(id string, member group.Identity) error {
	if e := l.groups[id]; e != nil {
		return e.heartbeat(member)
	}
	return group.ErrUnknownMember
}

// Leave is a LeaveGroup request. The results are one error for each member, nil for those who left.
// If the group does not exist, every member is unknown.
//
// Errors: ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, and ctx's.
func (c *Coordinator) Leave(ctx context.Context, id string, members []group.LeaveRequest) ([]error, error) {
	id, err := groupID(id)
	if err != nil {
		return nil, err
	}
	var results []error
	if err := c.runAndAwaitCertain(ctx, id, func(led *leadership) { results = led.leave(id, members) }); err != nil {
		return nil, err
	}
	return results, nil
}

func (l *leadership) leave(id string, members []group.LeaveRequest) []error {
	if e := l.groups[id]; e != nil {
		return e.leave(members)
	}
	return slices.Repeat([]error{group.ErrUnknownMember}, len(members))
}
