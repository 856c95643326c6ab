package cluster

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Shares implements Requests.
func (s *Single) Shares() delivery.Shares {
	return delivery.Shares{Slots: s.options.Stores.Slots.Count(), Local: shareService{s.options}}
}

// Shares implements Requests.
func (m *Member) Shares() delivery.Shares {
	o := m.options
	return delivery.Shares{
		Self: o.Config.BrokerID, Slots: o.Stores.Slots.Count(), Leaders: placement.Leaders{Placement: m.placement, Own: o.DataPlane.Own},
		Local: shareService{o}, Remote: m.peers.shareAt,
	}
}

// shareService implements peer.ShareService for what this broker leads.
type shareService struct{ options *Options }

func (s shareService) LoadShares(ctx context.Context, group string, loads []share.Load) ([]share.Loaded, error) {
	plane, err := s.options.DataPlane.Get()
	if err != nil {
		return nil, err
	}
	return plane.Groups.LoadShares(ctx, group, loads)
}

func (s shareService) WriteShares(ctx context.Context, group string, writes []share.Write) ([]error, error) {
	plane, err := s.options.DataPlane.Get()
	if err != nil {
		return nil, err
	}
	return plane.Groups.WriteShares(ctx, group, writes)
}

// maxBoundsCheckWait is below the caller's timeout, so that a claim check that hangs costs only the
// bounds of its own partition.
const maxBoundsCheckWait = 2 * time.Second

// LogBounds checks the claims, because the end of a replaced leader's log would hide the lag.
func (s shareService) LogBounds(ctx context.Context, partitions []share.Partition) (map[share.Partition]peer.Bounds, error) {
	arrived, led := time.Now(), ledPartitions{s.options.Catalog, s.options.DataPlane}
	// With a context that has ended, Confirm only starts its check. So all run concurrently.
	ended, end := context.WithCancel(ctx)
	end()
	logs := make(map[share.Partition]*storage.Partition, len(partitions))
	for _, at := range partitions {
		if p, err := led.Partition(at.TopicID, at.Partition); err == nil {
			logs[at] = p
			_ = p.Confirm(ended, arrived)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, maxBoundsCheckWait)
	defer cancel()
	found := make(map[share.Partition]peer.Bounds, len(logs))
	for at, p := range logs {
		if p.Confirm(ctx, arrived) == nil {
			offsets := p.Offsets()
			found[at] = peer.Bounds{LogStart: offsets.LogStart, HighWatermark: offsets.HighWatermark}
		}
	}
	return found, nil
}
