// Package sharegroup keeps the members of a share group (KIP-932), and assigns partitions to them.
// No partition is exclusive, so nothing is revoked, and the assignment is not stored: it follows
// from the subscriptions and the topics. The package has no I/O, lock or clock.
package sharegroup

import (
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// firstEpoch is the epoch of a new group. It is above 0, with which members join.
const firstEpoch = 1

// Env is what an event needs from outside the group.
type Env struct {
	share.Settings

	Now     time.Time
	Topics  consumer.Topics
	MaxSize int
	Budget  *group.Room
	// Append stores an event as one batch. Members and the epoch change only if it succeeds.
	Append func(...slot.Record) error
}

// Group is the membership of one share group.
type Group struct {
	id       string
	epoch    int32
	members  map[string]*member
	assignor assignor
	// outdated means that members with the group's epoch may have another assignment than they would
	// get now. The next heartbeat raises the epoch.
	outdated bool
}

type member struct {
	profile

	epoch   int32 // the last that it was sent
	expires time.Time
}

// New returns a group without members. Nothing is stored before Create or a member's join.
func New(id string) *Group {
	return &Group{id: id, epoch: firstEpoch, members: map[string]*member{}, assignor: assignor{topics: map[string]*topic{}}}
}

// Create stores a new group.
func (g *Group) Create(env Env) error { return env.Append(g.epochRecord(g.epoch)) }

// Size returns the number of members.
func (g *Group) Size() int { return len(g.members) }

// IsUnused reports whether no member has ever joined.
func (g *Group) IsUnused() bool { return g.epoch == firstEpoch && len(g.members) == 0 }

// State is Empty or Stable.
func (g *Group) State() group.State {
	if len(g.members) == 0 {
		return group.Empty
	}
	return group.Stable
}

// Subscribes reports whether a member subscribes to a topic.
func (g *Group) Subscribes(topic string) bool { return g.assignor.topics[topic] != nil }

// Deadline returns when the next session expires, or zero without members.
func (g *Group) Deadline() (first time.Time) {
	for _, m := range g.members {
		if first.IsZero() || m.expires.Before(first) {
			first = m.expires
		}
	}
	return first
}

// ShortenSessions takes elapsed off the sessions, but moves none to before earliest.
func (g *Group) ShortenSessions(elapsed time.Duration, earliest time.Time) {
	for _, m := range g.members {
		m.expires = m.expires.Add(-max(0, min(elapsed, m.expires.Sub(earliest))))
	}
}

// Expire removes the members whose sessions have expired.
func (g *Group) Expire(env Env) error {
	expired := slices.DeleteFunc(g.memberIDs(), func(id string) bool { return env.Now.Before(g.members[id].expires) })
	if len(expired) == 0 {
		return nil
	}
	return g.remove(env, expired...)
}

// Close returns the memory that the members count in the budget. It stores nothing.
func (g *Group) Close(budget *group.Room) {
	for _, m := range g.members {
		budget.Take(-m.memoryBytes())
	}
}

// Describe returns the group with the assignment that each member has, or gets at its next heartbeat.
func (g *Group) Describe(topics consumer.Topics) consumer.Description {
	g.refresh(topics)
	d := consumer.Description{State: g.State(), Epoch: g.epoch, AssignmentEpoch: g.epoch, Assignor: assignorName}
	for _, id := range g.memberIDs() {
		m := g.members[id]
		assignment := g.assignor.assignment(id, m.Topics)
		d.Members = append(d.Members, consumer.MemberDescription{
			MemberID: id, RackID: m.RackID, Epoch: m.epoch, ClientID: m.ClientID, ClientHost: m.ClientHost,
			Topics: m.Topics, Assignment: assignment, Target: assignment,
		})
	}
	return d
}

func (g *Group) memberIDs() []string { return slices.Sorted(maps.Keys(g.members)) }

func (g *Group) refresh(topics consumer.Topics) {
	if g.assignor.refresh(topics) {
		g.outdated = true
	}
}

// raiseEpoch stores the next epoch, in one batch with the records that cause it.
func (g *Group) raiseEpoch(env Env, causes ...slot.Record) error {
	next := max(g.epoch+1, firstEpoch) // after an overflow, too
	if err := env.Append(append(causes, g.epochRecord(next))...); err != nil {
		return err
	}
	g.epoch, g.outdated = next, false
	return nil
}

func (g *Group) remove(env Env, ids ...string) error {
	if err := g.raiseEpoch(env, g.memberTombstones(ids)...); err != nil {
		return err
	}
	for _, id := range ids {
		g.set(env, id, nil)
	}
	return nil
}

// set replaces a member in memory; nil removes it.
func (g *Group) set(env Env, id string, m *member) {
	if old := g.members[id]; old != nil {
		delete(g.members, id)
		g.assignor.unsubscribe(id, old.Topics)
		env.Budget.Take(-old.memoryBytes())
	}
	if m != nil {
		g.members[id] = m
		g.assignor.subscribe(id, m.Topics, env.Topics)
		env.Budget.Take(m.memoryBytes())
	}
}
