package consumergroup

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
)

// timeouts are the deadlines of a member; zero for those that do not run. They are not stored: a
// new coordinator starts them again.
type timeouts struct {
	session time.Time
	join    time.Time // of a classic member that was asked to rejoin
	sync    time.Time // of a classic member that has joined
}

// Deadline returns when Expire is due; zero if never. A heartbeat only moves the member's own
// deadline, so Expire may find that nothing has expired.
func (m *Machine) Deadline() time.Time { return m.deadline }

// Expire removes the members whose session or rebalance timeout has passed.
func (m *Machine) Expire(env Env) {
	var expired []string
	why := "missed its rebalance timeout"
	m.deadline = time.Time{}
	for _, id := range m.members.Names() {
		member := m.members.Rows[id]
		t := member.timeouts
		first := groupstate.Earlier(groupstate.Earlier(t.session, member.revokeBy), groupstate.Earlier(t.join, t.sync))
		if first.After(env.Now) {
			m.watch(first)
			continue
		}
		if len(expired) == 0 && first.Equal(t.session) {
			why = "missed its session timeout"
		}
		expired = append(expired, id)
	}
	m.remove(env, expired, why)
}

// ShortenSessions takes elapsed off the sessions, but moves none to before earliest.
func (m *Machine) ShortenSessions(elapsed time.Duration, earliest time.Time) {
	for _, member := range m.members.Rows {
		t := member.timeouts
		t.session = m.watch(groupstate.Shorten(t.session, elapsed, earliest))
	}
}

func (m *Machine) extendSession(env Env, member *member) {
	timeout := env.Settings.SessionTimeout
	if member.Classic != nil {
		timeout = time.Duration(member.Classic.SessionTimeout) * time.Millisecond
	}
	member.timeouts.session = m.watch(env.Now.Add(timeout))
}

// watch makes Expire due no later than at, which it returns.
func (m *Machine) watch(at time.Time) time.Time {
	m.deadline = groupstate.Earlier(m.deadline, at)
	return at
}
