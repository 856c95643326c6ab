package coordinator

import (
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// A conversion removes the records of one protocol and writes those of the other in one batch, so a
// replay finds exactly one of them. Everything here needs the slot's lock.

// createConsumers makes a consumer group for a member that joins, in place of a classic group if
// there is one. Nothing changes unless the member is accepted and stored.
func (l *leadership) createConsumers(env consumergroup.Env, id string, r *consumergroup.Request) (*consumerGroup, consumer.HeartbeatResult, error) {
	machine := consumergroup.New(id, l.consumers.config)
	var replaced []slot.Record
	if e := l.groups[id]; e != nil {
		replaced = e.tombstones()
		if classic, is := e.membership.(*classicGroup); is && classic.size() > 0 {
			var err error
			snapshot := classic.live.Machine().Snapshot(env.Wall)
			if machine, err = consumergroup.Upgrade(id, l.consumers.config, snapshot, classic.state(), env); err != nil {
				return nil, consumer.HeartbeatResult{},
					consumergroup.Refuse(ErrGroupNotFound, "Cannot upgrade classic group %s to consumer group because %v.", id, err)
			}
		}
	}
	g := l.newConsumerGroup(id, machine)
	result, err := g.machine.Heartbeat(env, r)
	if err := g.finish(env, err, replaced...); err != nil {
		return nil, consumer.HeartbeatResult{}, err
	}
	l.install(id, g)
	return g, result, nil
}

// install serves a membership that was just stored, as a new group or in place of another.
func (l *leadership) install(id string, next membership) {
	if l.groups[id] == nil {
		l.addGroup(id, next)
	} else {
		l.convert(id, next)
	}
}

// convert replaces the membership of a group. Members that wait in JoinGroup or SyncGroup join
// again.
func (l *leadership) convert(id string, next membership) {
	e := l.groups[id]
	e.close(group.ErrRebalancing)
	e.membership = next
	l.log.Info().Str("group", id).Stringer("type", next.groupType()).Int("members", next.size()).Msg("group converted")
}

// downgrade turns the group into a classic one, as the current event has left it.
func (g *consumerGroup) downgrade(env consumergroup.Env) error {
	snapshot := g.machine.Downgrade(env)
	g.machine.Rollback() // the tombstones are for the keys that are stored
	return g.becomeClassic(snapshot)
}

func (g *groupDriver) becomeClassic(snapshot group.Snapshot) error {
	if err := g.led.storeSnapshot(g.id, snapshot, g.tombstones()...); err != nil {
		return appendError(err)
	}
	g.led.convert(g.id, g.led.restoreClassic(g.id, snapshot))
	return nil
}

// emptyClassic returns the classic group that continues an empty one. Kafka Streams uses the
// consumers' protocol type there.
func (g *groupDriver) emptyClassic() group.Snapshot {
	return group.Snapshot{Version: slot.Version, ProtocolType: consumergroup.ProtocolType, Since: g.events.EmptySince().UnixMilli()}
}

// joinEmpty gives an empty group to a member of the classic protocol, whatever the migration
// policy.
func (g *groupDriver) joinEmpty(r group.JoinRequest) pending[group.JoinResult] {
	err := group.ErrUnknownMember
	if r.MemberID == "" {
		err = g.becomeClassic(g.emptyClassic())
	}
	if err != nil {
		return answerNow(g.led, group.JoinResult{Err: err, MemberID: r.MemberID, Generation: -1})
	}
	return g.led.groups[g.id].join(r)
}
