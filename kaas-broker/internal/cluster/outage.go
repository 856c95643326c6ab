package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const outageMethod peercall.Method[outageRequest, outageReport] = "/kaas.peer.v1/slot-outage"

const (
	// outageTimeout is what a frozen broker adds to the takeover of a coordinator partition.
	outageTimeout = 250 * time.Millisecond
	// The cluster directory stalls if this broker has written no quick heartbeats for minStall. A stall
	// counts for stallMemory after its end, in which the coordinator partitions are taken over.
	minStall    = 10 * time.Second
	stallMemory = 15 * time.Second
	stallPoll   = 2 * time.Second
)

type outageRequest struct {
	Slot  int   `json:"slot"`
	Epoch int32 `json:"epoch"` // of the previous leader
}

// outageReport is what one broker knows. Both times reach until now.
type outageReport struct {
	// Unanswered is set by the previous leader, which knows when it last answered.
	Unanswered *time.Duration `json:"unanswered,omitempty"`
	// Stalled is the time since a recent stall began, or 0. A process that is too young has none.
	Stalled *time.Duration `json:"stalled,omitempty"`
}

// slotOutages tells the new leader of a coordinator partition for how long its groups have had no
// answer.
type slotOutages struct {
	membership *membership

	mu                    sync.Mutex
	stallBegan, stallSeen time.Time
}

// watch remembers the last stall of the cluster directory, until ctx ends.
func (s *slotOutages) watch(ctx context.Context) {
	for retry.Sleep(ctx, stallPoll) == nil {
		if age := s.membership.election.HeartbeatAge(); age >= minStall && age < time.Since(s.membership.started) {
			s.mu.Lock()
			s.stallBegan, s.stallSeen = time.Now().Add(-age), time.Now()
			s.mu.Unlock()
		}
	}
}

func (s *slotOutages) answer(_ context.Context, r outageRequest) (outageReport, error) {
	return s.report(r), nil
}

func (s *slotOutages) report(r outageRequest) (report outageReport) {
	if plane, err := s.membership.options.DataPlane.Get(); err == nil {
		if unanswered, led := plane.Groups.Unanswered(r.Slot, r.Epoch); led {
			report.Unanswered = &unanswered
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.stallSeen) < stallMemory {
		report.Stalled = new(time.Since(s.stallBegan))
	} else if time.Since(s.membership.started) >= stallMemory {
		report.Stalled = new(time.Duration(0))
	}
	return report
}

// ask implements coordinator.Options.Outage. It asks fenced brokers too, because a stall is a reason
// for a fence. If the previous leader does not answer, only a stall that all others have seen counts.
func (s *slotOutages) ask(ctx context.Context, slot int, epoch int32) time.Duration {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithTimeout(ctx, outageTimeout)
	defer cancel()
	m, request := s.membership, outageRequest{slot, epoch}
	brokers := m.Assignment().Brokers
	reports := make(chan outageReport, len(brokers))
	for _, b := range brokers {
		asking.Go(func() {
			if b.ID == m.options.Config.BrokerID {
				reports <- s.report(request)
				return
			}
			report, _ := outageMethod.Call(ctx, m.PeerClient(), b.Peer, request) // empty after an error
			reports <- report
		})
	}
	var stalls []time.Duration
	for range brokers {
		if report := <-reports; report.Unanswered != nil {
			return *report.Unanswered
		} else if report.Stalled != nil {
			stalls = append(stalls, *report.Stalled)
		}
	}
	if len(stalls) == 0 {
		return 0
	}
	return slices.Min(stalls)
}
