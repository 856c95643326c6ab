package cluster

import (
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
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

// settle ends the standby after kaas.address.settle.ms, or when the controller has overruled it.
// That takes two checks, because the assignment can name a process before its first report.
func (m *membership) settle(ctx context.Context) {
	ctx, cancel := context.WithDeadline(ctx, m.started.Add(m.options.Config.Balance.AddressSettle))
	defer cancel()
	for overruled := 0; overruled < 2 && retry.Sleep(ctx, settlePoll) == nil; {
		self, _ := m.Assignment().Broker(m.options.Config.BrokerID)
		if overruled++; self.Incarnation != m.incarnation || self.State != assignment.Alive || self.Standby != "" {
			overruled = 0
		}
	}
	m.reporter.settling.Store(false)
	m.reporter.notify()
}
