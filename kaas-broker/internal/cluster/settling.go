package cluster

import (
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// settlePoll is far longer than the time between a broker's registration and its first report.
const settlePoll = time.Second

// mustSettle reports whether DNS caches may have an outdated answer for this broker's name. It must
// precede the session, which replaces the previous process's entry in the assignment.
func (m *membership) mustSettle() bool {
	if m.options.Config.Balance.AddressSettle <= 0 {
		return false
	}
	a, err := assignment.Read(m.options.Stores.Cluster.Root())
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist) // a needless wait keeps no client from being served
	}
	previous, known := a.Broker(m.options.Config.BrokerID)
	return known && !restartedInPlace(previous, m.address)
}

// restartedInPlace reports whether the previous process has crashed at the same IP address, after
// its own wait. After a clean stop, caches may say that the name does not exist.
func restartedInPlace(previous assignment.Broker, peerAddress string) bool {
	_, err := netip.ParseAddrPort(peerAddress)
	crashed := previous.State == assignment.Alive || previous.State == assignment.Fenced && previous.Failures > 0
	return err == nil && previous.Peer == peerAddress && crashed && previous.Standby != assignment.Settling
}

// ErrSettling keeps a broker from being ready, so that a disruption budget protects the others
// until it can take their partitions.
var ErrSettling = declare.ErrSettling

// Settling implements State. A graver standby reason may hide assignment.Settling.
func (m *membership) Settling(ctx context.Context) bool {
	a := m.Assignment()
	self, _ := a.Broker(m.options.Config.BrokerID)
	serves := func(b assignment.Broker) bool {
		return b.State == assignment.Alive && (b.Standby == "" || b.Standby == assignment.OutsideRacks)
	}
	if !m.reporter.settling.Load() || serves(self) || !slices.ContainsFunc(a.Brokers, serves) {
		return false
	}
	// In a cold start, the assignment lists previous processes as alive until they are fenced.
	if !m.warmStart.Load() {
		neighbors, _ := m.Neighbors(ctx)
		for _, n := range neighbors.Others {
			if b, _ := m.Assignment().Broker(n.Node); n.Err == nil && serves(b) {
				m.warmStart.Store(true)
			}
		}
	}
	return m.warmStart.Load()
}

// settle ends the standby after kaas.address.settle.ms, or when the controller has overruled it.
// That takes two checks, because an older controller shows no reason before the first report.
func (m *membership) settle(ctx context.Context) {
	ctx, cancel := context.WithDeadline(ctx, m.started.Add(m.options.Config.Balance.AddressSettle))
	defer cancel()
	for overruled := 0; overruled < 2 && retry.Sleep(ctx, settlePoll) == nil; {
		self, _ := m.Assignment().Broker(m.options.Config.BrokerID)
		overruled++
		if self.Incarnation != m.incarnation || self.State != assignment.Alive || self.Standby != "" {
			overruled = 0
		}
	}
	m.reporter.settling.Store(false)
	m.reporter.notify()
}
