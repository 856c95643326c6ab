package coordinator

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/sharegroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// shareGroup is the membership of a share group (KIP-932), with the states of its share-partitions.
// It has no committed offsets, never expires, and never changes its type.
type shareGroup struct {
	led     *leadership
	id      string
	members *sharegroup.Group
	states  shareStates
	timer   groupTimer
}

// shareGroup returns the group with this id if it is a share group, or nil. The caller holds the
// lock.
func (l *leadership) shareGroup(id string) *shareGroup {
	if e := l.groups[id]; e != nil {
		g, _ := e.membership.(*shareGroup)
		return g
	}
	return nil
}

// findShareGroup returns a share group for a client's request. The caller holds the lock.
func (l *leadership) findShareGroup(id string) (*shareGroup, error) {
	switch g := l.shareGroup(id); {
	case !l.consumers.features().ShareGroups:
		return nil, ErrFeatureDisabled
	case g != nil:
		return g, nil
	case l.groups[id] != nil:
		return nil, consumergroup.Refuse(ErrGroupNotFound, "Group %s is not a share group.", id)
	}
	return nil, consumergroup.Refuse(ErrGroupNotFound, "Group %s not found.", id)
}

// mayCreateShareGroup needs the lock.
func (l *leadership) mayCreateShareGroup(id string) bool {
	return l.groups[id] == nil && l.consumers.features().ShareGroups
}

// addShareGroup serves a group that is stored. The caller holds the lock.
func (l *leadership) addShareGroup(id string, members *sharegroup.Group, states shareStates) {
	g := &shareGroup{led: l, id: id, members: members, states: states}
	l.addGroup(id, g)
	g.timer.set(l, members.Deadline(), g)
}

func (l *leadership) shareEnv(id string) sharegroup.Env {
	c := l.consumers
	return sharegroup.Env{
		Settings: c.shares.Settings(id), Now: time.Now(), Topics: c.config.Topics(), MaxSize: c.shares.MaxSize,
		Budget: l.config.Room, Append: l.appendShare,
	}
}

// appendShare appends records of a share group. The batch is atomic, and has whole values, so
// replaying it again changes nothing. A replaced owner's append never becomes durable. A key may be
// used again after its removal, because state epochs never repeat.
func (l *leadership) appendShare(records ...slot.Record) error {
	if _, err := l.slot.Append(records...); err != nil {
		return appendError(err)
	}
	return nil
}

// expire runs even while share groups are disabled, so that the group can be deleted.
func (g *shareGroup) expire() {
	env, before := g.led.shareEnv(g.id), g.size()
	if err := g.members.Expire(env); err != nil {
		if !isGone(err) {
			g.led.log.Warn().Err(err).Str("group", g.id).Msg("expired members could not be removed")
		}
		g.timer.set(g.led, env.Now.Add(retryInterval), g)
		return
	}
	if expired := before - g.size(); expired > 0 {
		g.led.log.Info().Str("group", g.id).Int("expired", expired).Int("members", g.size()).Msg("members of a share group timed out")
	}
	g.timer.set(g.led, g.members.Deadline(), g)
}

func (g *shareGroup) groupType() group.Type { return group.Share }
func (g *shareGroup) protocolType() string  { return group.Share.String() }
func (g *shareGroup) state() group.State    { return g.members.State() }
func (g *shareGroup) size() int             { return g.members.Size() }
func (g *shareGroup) isVacant() bool        { return g.size() == 0 }
func (g *shareGroup) use() offset.Use       { return offset.Use{Keeps: true} }

func (g *shareGroup) tombstones() []slot.Record { return g.members.Tombstones() }

func (g *shareGroup) close(error) {
	g.timer.stop(g.led)
	g.members.Close(g.led.config.Room)
}

// The requests of other group types get Kafka's errors.

func (g *shareGroup) join(group.JoinRequest) pending[group.JoinResult] {
	return answerNow(g.led, group.JoinResult{Err: group.ErrInconsistentProtocol, Generation: -1})
}

func (g *shareGroup) sync(group.SyncRequest) pending[group.SyncResult] {
	return answerNow(g.led, group.SyncResult{Err: group.ErrUnknownMember})
}

func (g *shareGroup) heartbeat(group.Identity) error { return group.ErrUnknownMember }

func (g *shareGroup) leave(members []group.LeaveRequest) []error {
	return slices.Repeat([]error{group.ErrUnknownMember}, len(members))
}

func (g *shareGroup) describe() group.Description {
	return group.Description{State: group.Dead, Type: group.Share}
}

func (g *shareGroup) checkCommit(group.Identity, bool, []CommitOffset) error { return ErrGroupNotFound }

func (g *shareGroup) usesEpochs(string) bool          { return false }
func (g *shareGroup) checkFetch(group.Identity) error { return nil }

func (g *shareGroup) mayDelete(string) error { return ErrGroupNotFound }
