package streamsgroup

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
)

// Expire is the event that removes the members whose session or rebalance timeout has passed, and
// ends the initial delay.
func (m *Machine) Expire(env Env) {
	m.Timeouts = groupstate.Timeouts{}
	for _, id := range m.members.Names() {
		member := m.members.Rows[id]
		switch first := groupstate.Earlier(*member.session, member.revokeBy); {
		case first.After(env.Now):
			m.Watch(first)
		case first.Equal(*member.session):
			m.remove(env, id, "missed its session timeout")
		default:
			m.remove(env, id, "missed its rebalance timeout")
		}
	}
	if m.delayedUntil.After(env.Now) {
		m.Watch(m.delayedUntil)
	} else if !m.delayedUntil.IsZero() && m.Size() > 0 {
		m.assign(env)
	}
	m.advanceEndpoints()
}

// ShortenSessions takes elapsed off the sessions, but moves none to before earliest.
func (m *Machine) ShortenSessions(elapsed time.Duration, earliest time.Time) {
	for _, member := range m.members.Rows {
		*member.session = m.Watch(groupstate.Shorten(*member.session, elapsed, earliest))
	}
}

func (m *Machine) extendSession(env Env, member *member) {
	*member.session = m.Watch(env.Now.Add(env.Settings.SessionTimeout))
}
