package cluster

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// Records implements Requests.
func (s *Single) Records() delivery.Records { return delivery.Records{Local: s.options.Appender} }

// Records implements Requests.
func (m *Member) Records() delivery.Records {
	o := m.options
	return delivery.Records{
		Self: o.Config.BrokerID, Leaders: placement.Leaders{Placement: m.placement, Own: o.DataPlane.Own},
		Local: o.Appender, Remote: func(address string) peer.Appender { return m.peers.at(address) },
	}
}

// Refresh implements Requests. The catalog of a single broker is never behind.
func (*Single) Refresh(context.Context) error { return nil }

// Refresh implements Requests.
func (m *Member) Refresh(ctx context.Context) error { return m.session.Confirm(ctx) }

func (s peerService) Append(ctx context.Context, to peer.Key, records batch.Batch) error {
	return s.options.Appender.Append(ctx, to, records)
}
