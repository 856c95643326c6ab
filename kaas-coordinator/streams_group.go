package coordinator

import (
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/streamsgroup"
)

// streamsGroup is the membership of a streams group (KIP-1071).
type streamsGroup struct {
	groupDriver
	machine *streamsgroup.Machine
}

func (l *leadership) newStreamsGroup(id string, m *streamsgroup.Machine) *streamsGroup {
	g := &streamsGroup{machine: m}
	g.groupDriver = groupDriver{led: l, id: id, events: m, owner: g}
	return g
}

// addStreamsGroup serves a group that is stored. The caller holds the lock.
func (l *leadership) addStreamsGroup(g *streamsGroup) {
	l.install(g.id, g)
	l.streams[g.id] = g
	g.track()
}

func (l *leadership) streamsEnv(id string) streamsgroup.Env {
	c := l.consumers
	return streamsgroup.Env{Now: time.Now(), Wall: l.wall(), Topics: c.config.Topics(), Settings: c.streams.Settings(id), MaxSize: c.streams.MaxSize}
}

func (g *streamsGroup) groupType() group.Type { return group.Streams }
func (g *streamsGroup) protocolType() string  { return group.Streams.String() }
func (g *streamsGroup) enabled() bool         { return g.led.consumers.features().StreamsGroups }

func (g *streamsGroup) topicsDeleted(ids []uuid.UUID) { g.machine.TopicsDeleted(ids) }

func (g *streamsGroup) expireMembers() error {
	g.machine.Expire(g.led.streamsEnv(g.id))
	return g.endEvent(nil)
}

func (g *streamsGroup) checkCommit(who group.Identity, transactional bool, offsets []CommitOffset) error {
	return g.machine.CheckCommit(who, transactional, func(yield func(string, int32) bool) {
		for _, o := range offsets {
			if !yield(o.Topic, o.Partition.Partition) {
				return
			}
		}
	})
}

func (g *streamsGroup) close(err error) {
	g.groupDriver.close(err)
	delete(g.led.streams, g.id)
}

// Of the classic protocol, only a join of an empty group succeeds.

func (g *streamsGroup) join(r group.JoinRequest) pending[group.JoinResult] {
	if g.size() == 0 {
		return g.joinEmpty(r)
	}
	return answerNow(g.led, group.JoinResult{Err: group.ErrInconsistentProtocol, Generation: -1})
}

func (g *streamsGroup) sync(group.SyncRequest) pending[group.SyncResult] {
	return answerNow(g.led, group.SyncResult{Err: group.ErrUnknownMember})
}

func (g *streamsGroup) heartbeat(group.Identity) error { return group.ErrUnknownMember }

func (g *streamsGroup) leave(members []group.LeaveRequest) []error {
	return slices.Repeat([]error{group.ErrUnknownMember}, len(members))
}

func (g *streamsGroup) describe() group.Description {
	return group.Description{State: group.Dead, Type: group.Streams}
}
