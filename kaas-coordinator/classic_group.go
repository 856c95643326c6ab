package coordinator

import (
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// classicGroup is the membership of a group of the classic protocol, or of one that only commits
// offsets. It is the group.Host of its live group.
type classicGroup struct {
	led    *leadership
	id     string
	live   *group.Live
	stored bool // a group record is in the slot
}

func (l *leadership) newClassic(id string) *classicGroup {
	g := &classicGroup{led: l, id: id}
	g.live = group.NewLive(g.liveOptions())
	return g
}

func (l *leadership) restoreClassic(id string, s group.Snapshot) *classicGroup {
	g := &classicGroup{led: l, id: id, stored: true}
	g.live = group.RestoreLive(g.liveOptions(), s)
	// A snapshot with the placeholder is due to rebalance. Any other ignores this request.
	g.leave([]group.LeaveRequest{{MemberID: consumergroup.Departed, Reason: "the group returned to the classic protocol"}})
	return g
}

func (g *classicGroup) liveOptions() group.LiveOptions {
	l := g.led
	return group.LiveOptions{ID: g.id, Config: l.config, Host: g, Logger: l.log, Work: &l.timers, Wall: l.wall}
}

// Lock, Unlock and Barrier are the slot's.
func (g *classicGroup) Lock()                 { g.led.Lock() }
func (g *classicGroup) Unlock()               { g.led.Unlock() }
func (g *classicGroup) Barrier() slot.Pending { return g.led.Barrier() }

// Store appends the group's snapshot.
func (g *classicGroup) Store(id string, s group.Snapshot) error {
	if err := g.led.storeSnapshot(id, s); err != nil {
		return err
	}
	g.stored = true
	return nil
}

// storeSnapshot appends a classic group's record, in one batch with others.
func (l *leadership) storeSnapshot(id string, s group.Snapshot, others ...slot.Record) error {
	value, err := s.Encode()
	if err != nil {
		return err
	}
	_, err = l.slot.Append(append(others, slot.Record{Key: slot.GroupKey(id), Value: value})...)
	return err
}

func (g *classicGroup) groupType() group.Type { return group.Classic }
func (g *classicGroup) protocolType() string  { return g.live.Machine().ProtocolType() }
func (g *classicGroup) state() group.State    { return g.live.Machine().State() }
func (g *classicGroup) size() int             { return g.live.Machine().MemberCount() }

func (g *classicGroup) isVacant() bool {
	return g.state() == group.Empty && !g.live.Machine().HasPending()
}

func (g *classicGroup) join(r group.JoinRequest) pending[group.JoinResult] { return g.live.Join(r) }
func (g *classicGroup) sync(r group.SyncRequest) pending[group.SyncResult] { return g.live.Sync(r) }
func (g *classicGroup) heartbeat(who group.Identity) error                 { return g.live.Heartbeat(who) }

func (g *classicGroup) leave(members []group.LeaveRequest) []error { return g.live.Leave(members) }

func (g *classicGroup) describe() group.Description { return g.live.Machine().Describe() }

func (g *classicGroup) checkCommit(who group.Identity, transactional bool, _ []CommitOffset) error {
	return g.live.CheckCommit(who, transactional)
}

func (g *classicGroup) usesEpochs(string) bool          { return false }
func (g *classicGroup) checkFetch(group.Identity) error { return nil }

func (g *classicGroup) mayDelete(topic string) error {
	m := g.live.Machine()
	switch {
	case m.State() == group.Empty:
		return nil
	case !m.IsConsumer():
		return ErrNonEmptyGroup
	case m.Subscribes(topic):
		return ErrSubscribed
	}
	return nil
}

// use follows KIP-211 (GroupMetadata.removeExpiredOffsets).
func (g *classicGroup) use() offset.Use {
	m := g.live.Machine()
	_, known := m.Topics()
	switch {
	case m.State() == group.Empty && m.ProtocolType() == "":
		return offset.Use{}
	case m.State() == group.Empty:
		return offset.Use{EmptySince: g.live.Since()}
	case m.State() == group.Stable && m.IsConsumer() && known:
		return offset.Use{Subscribed: m.Subscribes}
	}
	return offset.Use{Keeps: true}
}

func (g *classicGroup) tombstones() []slot.Record {
	if !g.stored {
		return nil
	}
	return []slot.Record{{Key: slot.GroupKey(g.id)}}
}

func (g *classicGroup) close(err error) { g.live.Close(err) }
