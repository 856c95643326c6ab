package coordinator

import (
	"cmp"
	"errors"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// consumerGroup is the membership of a group of the consumer protocol.
type consumerGroup struct {
	groupDriver
	machine   *consumergroup.Machine
	resolving lookup
}

func (l *leadership) newConsumerGroup(id string, m *consumergroup.Machine) *consumerGroup {
	g := &consumerGroup{machine: m}
	g.groupDriver = groupDriver{led: l, id: id, events: m, owner: g}
	return g
}

func (l *leadership) env(id string) consumergroup.Env {
	c := &l.consumers.config
	return consumergroup.Env{Now: time.Now(), Wall: l.wall(), Topics: c.Topics(), Racks: c.Racks(), Settings: c.Settings(id)}
}

func (l *leadership) restoreConsumers(id string, stored *consumergroup.Stored) *consumerGroup {
	g := l.newConsumerGroup(id, consumergroup.Restore(id, l.consumers.config, stored, l.env(id)))
	g.track()
	return g
}

// finish is endEvent, unless the event has left only classic members.
func (g *consumerGroup) finish(env consumergroup.Env, refusal error, others ...slot.Record) error {
	if refusal == nil && g.machine.WantsDowngrade() {
		return g.downgrade(env)
	}
	return g.endEvent(refusal, others...)
}

func (g *consumerGroup) enabled() bool { return g.led.consumers.enabled() }

func (g *consumerGroup) expireMembers() error {
	env := g.led.env(g.id)
	g.machine.Expire(env)
	return g.finish(env, nil)
}

func (g *consumerGroup) topicsDeleted(ids []uuid.UUID) {
	env := g.led.env(g.id)
	g.machine.TopicsDeleted(env, ids)
	_ = g.finish(env, nil) // the next heartbeat removes the topics, or reports the error
}

func (g *consumerGroup) groupType() group.Type { return group.Consumer }
func (g *consumerGroup) protocolType() string  { return consumergroup.ProtocolType }

func (g *consumerGroup) join(r group.JoinRequest) pending[group.JoinResult] {
	if g.size() == 0 {
		return g.joinEmpty(r)
	}
	env := g.led.env(g.id)
	r.NewMemberID = newMemberID()
	result, err := g.machine.Join(env, r)
	if err = g.finish(env, err); errors.Is(err, group.ErrMemberIDRequired) {
		result.Err, result.Generation = err, -1
	} else if err != nil {
		result = group.JoinResult{Err: err, Generation: -1}
	}
	return answered[group.JoinResult]{Result: result, Rests: g.led.Barrier(), At: env.Now}
}

func (g *consumerGroup) sync(r group.SyncRequest) pending[group.SyncResult] {
	env := g.led.env(g.id)
	result, refusal := g.machine.Sync(env, r)
	result.Err = refusal
	g.arm(g.machine.Deadline())
	return answered[group.SyncResult]{Result: result, Rests: g.led.Barrier(), At: env.Now}
}

func (g *consumerGroup) heartbeat(who group.Identity) error {
	env := g.led.env(g.id)
	rejoin, err := g.machine.ClassicHeartbeat(env, who)
	if err := g.finish(env, err); err != nil {
		return err
	}
	g.confirmTopics(env.Now)
	if rejoin {
		return group.ErrRebalancing
	}
	return nil
}

func (g *consumerGroup) leave(members []group.LeaveRequest) []error {
	env := g.led.env(g.id)
	results := g.machine.Leave(env, members)
	if err := g.finish(env, nil); err != nil {
		for i := range results {
			results[i] = cmp.Or(results[i], err)
		}
	}
	return results
}

// describe shows the group as DescribeGroups does, which knows only classic ones.
func (g *consumerGroup) describe() group.Description {
	return group.Description{State: group.Dead, Type: group.Consumer}
}

func (g *consumerGroup) checkCommit(who group.Identity, transactional bool, offsets []CommitOffset) error {
	return g.machine.CheckCommit(who, transactional, func(yield func(uuid.UUID, int32) bool) {
		for _, o := range offsets {
			if !yield(cmp.Or(o.TopicID, g.machine.TopicID(o.Topic)), o.Partition.Partition) {
				return
			}
		}
	})
}
