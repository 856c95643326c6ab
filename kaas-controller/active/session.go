package active

import (
	"context"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// session implements Member, the controller's end of one broker's session.
//
// A broker has one current session (broker.session), which each Join replaces. Report and Leave do
// nothing on any other, so a late message from an old connection cannot undo a newer one.
type session struct {
	active *Controller
	broker *broker
	ended  chan struct{} // closed when err is set
	err    error
}

// Join begins a session, and ends an earlier one of the same node id.
//
// Errors: ErrReplaced if a higher incarnation of that node id is known, and ErrEnded after the
// term.
func (o *Controller) Join(h Hello) (Member, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.hasEnded() {
		return nil, ErrEnded
	}
	b := o.brokers[h.Node]
	if b == nil {
		// A new broker counts as fenced until its first report.
		b = &broker{Broker: assignment.Broker{ID: h.Node, State: assignment.Fenced}}
		o.brokers[h.Node] = b
	}
	if h.Incarnation < b.Incarnation {
		return nil, ErrReplaced
	}
	if h.Incarnation > b.Incarnation {
		b.end(ErrReplaced)
		b.forgetProcess()
	} else {
		b.end(ErrRejoined)
	}
	// A process that rejoins after a report keeps its record of losses and writes. Any other starts
	// without one.
	if !b.reported {
		b.joined = time.Now()
		b.peaks = map[string]peak{}
		b.writes = map[string]writeState{}
	}
	b.Incarnation = h.Incarnation
	b.Rack = h.Rack
	b.Listeners = slices.Clone(h.Listeners)
	b.Peer = h.Peer

	s := &session{active: o, broker: b, ended: make(chan struct{})}
	b.session = s
	b.heard = time.Now()
	// The new session cancels the signs of death that an earlier one has left.
	b.gone = ""
	b.left = false
	b.mustProbe = false
	o.changed = true
	o.wakeLoop()
	return s, nil
}

// forgetProcess drops what the previous process of a broker has reported. The backoff stays,
// because it belongs to the node id.
func (b *broker) forgetProcess() {
	b.reported = false
	b.said = Report{}
	b.losses = nil
	b.Standby = ""
	b.fault = ""
	b.worseSince = time.Time{}
	b.dnsWaitWaived = false
}

// Report implements Member.
func (s *session) Report(r Report) {
	s.active.mu.Lock()
	defer s.active.mu.Unlock()
	b := s.broker
	if b.session != s || b.left {
		return
	}
	if record := s.active.options.Sizes; record != nil && len(r.Sizes) > 0 {
		record(r.Sizes)
	}
	// Sorted, so that a report that differs only in order does not trigger a new plan each second.
	if !slices.IsSortedFunc(r.Led, compareLed) { // a sorted slice may be shared
		slices.SortFunc(r.Led, compareLed)
	}
	b.heard = time.Now()
	b.recordHeartbeat(r, b.heard)
	b.recordLosses(&r, b.heard)
	b.recordWrites(&r, b.heard)
	wrote := b.heard.Add(-r.HeartbeatAge)
	if b.ID != s.active.options.Node && wrote.After(s.active.peerWrote) {
		s.active.peerWrote = wrote
	}
	if b.said.Applied != r.Applied {
		defer s.active.advance() // wakes those who wait in Applied and Propagated
	}
	needsPlan := !b.reported || !b.said.samePlanInputs(&r)
	leadsOthers := s.active.noteReported(b.said.Led, r.Led)
	b.reported = true
	b.said = r
	s.active.changed = s.active.changed || needsPlan
	if needsPlan || leadsOthers {
		s.active.wakeLoop()
	}
}

// samePlanInputs reports whether two reports agree in the fields whose change needs a full plan at
// once. Led is compared apart, and Run looks at the other fields on its ticker.
func (r *Report) samePlanInputs(other *Report) bool {
	return r.Draining == other.Draining &&
		r.Stalled == other.Stalled &&
		slices.Equal(r.Volumes, other.Volumes) &&
		r.Standby == other.Standby &&
		r.failing() == other.failing()
}

// PeerHeartbeat returns the latest time at which a broker other than the controller wrote to the
// cluster directory, according to the reports; the zero time before the first report.
func (o *Controller) PeerHeartbeat() time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.peerWrote
}

// Next implements Member.
func (s *session) Next(ctx context.Context, after assignment.Version) (*assignment.Assignment, error) {
	notify := make(chan struct{}, 1)
	stopWatching := s.active.options.Assignments.Watch(notify)
	defer stopWatching()
	for {
		// An ended session gets no assignment, even if a newer one is ready.
		select {
		case <-s.ended:
			return nil, s.err
		case <-s.active.ended:
			return nil, ErrEnded
		default:
		}
		if a := s.active.options.Assignments.Current(); a.Compare(after) > 0 {
			return a, nil
		}
		select {
		case <-notify:
		case <-s.ended:
		case <-s.active.ended:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// Leave implements Member. reset says that the connection was closed without warning. Run then
// probes the port of the broker, whose process may have died.
func (s *session) Leave(reset bool) {
	s.active.mu.Lock()
	defer s.active.mu.Unlock()
	b := s.broker
	if b.session != s || b.left {
		return
	}
	b.left = true
	b.mustProbe = reset
	s.active.advance()
	s.active.wakeLoop()
}

// SortedLed returns the partitions in order of their keys: led itself if it is sorted, and otherwise a
// copy.
func SortedLed(led []Led) []Led {
	if slices.IsSortedFunc(led, compareLed) {
		return led
	}
	led = slices.Clone(led)
	slices.SortFunc(led, compareLed)
	return led
}

func compareLed(a, b Led) int { return a.Compare(b.Key) }
