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

// Expire removes the members whose session or rebalance timeout has passed.
func (m *Machine) Expire(env Env) {
	var expired []string
	why := "missed its rebalance timeout"
	m.Timeouts = groupstate.Timeouts{}
	for _, id := range m.members.Names() {
		member := m.members.Rows[id]
		t := member.timeouts
		first := groupstate.Earlier(groupstate.Earlier(t.session, member.revokeBy), groupstate.Earlier(t.join, t.sync))
		if first.After(env.Now) {
			m.Watch(first)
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
		t.session = m.Watch(groupstate.Shorten(t.session, elapsed, earliest))
	}
}

func (m *Machine) extendSession(env Env, member *member) {
	timeout := env.Settings.SessionTimeout
	if member.Classic != nil {
		timeout = time.Duration(member.Classic.SessionTimeout) * time.Millisecond
	}
	member.timeouts.session = m.Watch(env.Now.Add(timeout))
}
