package cluster

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/trial"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Why a member is not ready.
var (
	errNotJoined = errors.New("the broker has not joined its cluster yet")
	errFenced    = errors.New("the controller has reassigned this broker's partitions, because it could not serve them")
)

// Assignment is the newest assignment that this broker knows; never nil.
func (m *membership) Assignment() *assignment.Assignment { return m.placement.Current() }

// InSession reports whether this broker has a session with a controller.
func (m *membership) InSession() bool { return m.session.InSession() }

func (m *membership) IsController() bool {
	_, elected := m.election.IsActive()
	return elected
}

func (m *membership) Incarnation() int64 { return m.incarnation }

func (m *membership) View() api.Cluster { return m.view }

func (m *membership) Trials() *trial.Prover { return m.trials }

// Ready needs no controller once the broker has joined.
func (m *membership) Ready() error {
	if !m.joined.Load() {
		return errNotJoined
	}
	if self, known := m.Assignment().Broker(m.options.Config.BrokerID); !known || self.State == assignment.Fenced {
		return errFenced
	}
	return nil
}

// unfenceTimeout is how long after its start a fenced broker holds requests. Later it answers at
// once: kaas status must work without a controller, and the clients of a broker that was fenced
// while it ran need the new leaders.
const unfenceTimeout = 3 * time.Second

func (m *membership) AwaitUnfenced(ctx context.Context) {
	left := unfenceTimeout - time.Since(m.attached)
	if left <= 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	_ = m.placement.Await(ctx, func(a *assignment.Assignment) bool {
		self, known := a.Broker(m.options.Config.BrokerID)
		return known && self.Incarnation == m.incarnation && self.State != assignment.Fenced
	})
}

func (m *membership) Assigned() (partitions, slots int) {
	count := func(all []assignment.Partition) (own int) {
		for i := range all {
			if all[i].Assigned == m.options.Config.BrokerID {
				own++
			}
		}
		return own
	}
	a := m.Assignment()
	for _, t := range a.Topics() {
		if t.State == assignment.Live {
			partitions += count(t.Partitions)
		}
	}
	return partitions, count(a.Slots)
}

func (m *membership) Leaderless() int {
	return clusterview.CountLeaderless(m.view, m.options.Catalog.Snapshot())
}

func (m *membership) BrokerStates() map[assignment.BrokerState]int {
	states := map[assignment.BrokerState]int{assignment.Alive: 0, assignment.Draining: 0, assignment.Fenced: 0}
	for _, b := range m.Assignment().Brokers {
		states[b.State]++
	}
	return states
}

func (m *membership) Leader(topic *catalog.Topic, partition int32) int32 {
	return m.view.Leader(topic, partition).Leader
}

func (m *membership) Moves(k assignment.Key) []active.Move {
	if o := m.active.current.Load(); o != nil {
		return o.Moves(k)
	}
	return nil
}

func (m *membership) FencingReason(node int32) string {
	if o := m.active.current.Load(); o != nil {
		// Without a change, an earlier controller has fenced it.
		if h, _ := o.History(node); h.State == assignment.Fenced && len(h.Changes) > 0 {
			return h.Reason
		}
	}
	return ""
}

func (m *membership) Heartbeats() (all []active.BrokerHistory) {
	if o := m.active.current.Load(); o != nil {
		for _, b := range o.Brokers() {
			if history, known := o.History(b.ID); known {
				all = append(all, history)
			}
		}
	}
	return all
}

func (m *membership) PeerClient() *http.Client { return m.peers.http.Load() }

func (m *membership) PolicyAge() time.Duration {
	refreshed, _ := m.session.Heard()
	// A controller that is cut off from the directory may have been replaced without knowing it. Only
	// the directory shows that the session is with the right one.
	if read := m.election.LastRead(); read.Before(refreshed) {
		refreshed = read
	}
	if read := m.lastRead.Load(); read != nil && read.After(refreshed) {
		refreshed = *read
	}
	if refreshed.IsZero() {
		refreshed = m.started
	}
	return time.Since(refreshed)
}

func (m *membership) Session() (Session, bool) {
	s := Session{Applied: m.Assignment().Version}
	s.Heartbeat, s.Renewed = m.session.Heard()
	s.RoundTrip, s.Measured = m.session.RoundTrip()
	return s, true
}
