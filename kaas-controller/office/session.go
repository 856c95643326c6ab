package office

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// session is a Member.
type session struct {
	office *Office
	broker *broker
	ended  chan struct{} // closed when err is set
	err    error
}

// Join begins a session. An earlier one of that node id ends. Errors: ErrReplaced, ErrEnded.
func (o *Office) Join(h Hello) (Member, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.hasEnded() {
		return nil, ErrEnded
	}
	b := o.brokers[h.Node]
	if b == nil {
		b = &broker{Broker: assignment.Broker{ID: h.Node, State: assignment.Fenced}}
		o.brokers[h.Node] = b
	}
	if h.Incarnation < b.Incarnation {
		return nil, ErrReplaced
	}
	if h.Incarnation > b.Incarnation {
		b.end(ErrReplaced)
		b.reported, b.said, b.losses, b.Standby, b.fault, b.worseSince = false, Report{}, nil, "", "", time.Time{}
		b.settled = false
	} else {
		b.end(ErrRejoined)
	}
	if !b.reported {
		b.joined, b.peaks, b.writes = time.Now(), map[subject]peak{}, map[string]writeState{}
	}
	b.Incarnation, b.Rack, b.Listeners, b.Peer = h.Incarnation, h.Rack, slices.Clone(h.Listeners), h.Peer
	s := &session{office: o, broker: b, ended: make(chan struct{})}
	b.session, b.heard, b.gone, b.left, b.ask = s, time.Now(), "", false, false
	o.changed = true
	o.notice()
	return s, nil
}

// Report implements Member.
func (s *session) Report(r Report) {
	s.office.mu.Lock()
	defer s.office.mu.Unlock()
	b := s.broker
	if b.session != s || b.left {
		return
	}
	if record := s.office.options.Sizes; record != nil && len(r.Sizes) > 0 {
		record(r.Sizes)
	}
	// Sorted, so that a report that differs only in order does not trigger a new plan each second.
	slices.SortFunc(r.Led, compareLed)
	b.heard = time.Now()
	b.recordHeartbeat(r, b.heard)
	b.recordLosses(&r, b.heard)
	b.recordWrites(&r, b.heard)
	if wrote := b.heard.Add(-r.HeartbeatAge); b.ID != s.office.options.Node && wrote.After(s.office.peerWrote) {
		s.office.peerWrote = wrote
	}
	if b.said.Applied != r.Applied {
		defer s.office.advance()
	}
	if b.reported && b.said.Draining == r.Draining && b.said.Stalled == r.Stalled && slices.Equal(b.said.Volumes, r.Volumes) &&
		b.said.Standby == r.Standby && b.said.failing() == r.failing() && slices.Equal(b.said.Led, r.Led) {
		b.said = r
		return
	}
	b.reported, b.said = true, r
	s.office.changed = true
	s.office.notice()
}

// PeerHeartbeat returns the latest time at which a broker other than the controller wrote to the
// cluster directory, according to the reports; the zero time before the first report.
func (o *Office) PeerHeartbeat() time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.peerWrote
}

// Next implements Member.
func (s *session) Next(ctx context.Context, after assignment.Version) (*assignment.Assignment, error) {
	notify := make(chan struct{}, 1)
	defer s.office.options.Ledger.Watch(notify)()
	for {
		select {
		case <-s.ended:
			return nil, s.err
		case <-s.office.ended:
			return nil, ErrEnded
		default:
		}
		if a := s.office.options.Ledger.Current(); a.Compare(after) > 0 {
			return a, nil
		}
		select {
		case <-notify:
		case <-s.ended:
		case <-s.office.ended:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// Leave implements Member.
func (s *session) Leave(reset bool) {
	s.office.mu.Lock()
	defer s.office.mu.Unlock()
	b := s.broker
	if b.session != s || b.left {
		return
	}
	b.left, b.ask = true, reset
	s.office.advance()
	s.office.notice()
}

func compareLed(a, b Led) int {
	return cmp.Or(bytes.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Partition, b.Partition))
}
