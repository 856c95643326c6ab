package broker

import (
	"context"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/trial"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// runTrials runs until ctx ends.
func (b *Broker) runTrials(ctx context.Context) error {
	controllerChanged := make(chan struct{}, 1)
	if b.member != nil {
		defer b.member.election.Watch(controllerChanged)()
	}
	b.trials.Run(ctx, controllerChanged)
	return nil
}

// trialPeers are the other live brokers, the controller first.
func (m *member) trialPeers() []trial.Peer {
	var peers []trial.Peer
	add := func(node int32, address string) {
		known := slices.ContainsFunc(peers, func(p trial.Peer) bool { return p.Node == node })
		if !known && node != m.broker.config.BrokerID && address != "" {
			peers = append(peers, trial.NewPeer(m.http.Load(), node, address))
		}
	}
	if controller, known := m.controller(); known {
		add(controller.Node, controller.Address)
	}
	for _, other := range m.placement.Current().Brokers {
		if other.State != assignment.Fenced {
			add(other.ID, other.Peer)
		}
	}
	return peers
}

func (b *Broker) volumesUnsafe() []health.UnsafeVolume {
	all := []health.UnsafeVolume{}
	for _, f := range b.trials.Failures() {
		all = append(all, health.UnsafeVolume{
			Volume: f.Volume, Path: f.Path, Reason: f.Reason.Error(), InService: b.stores.Volumes.Refusal(f.Volume) == nil,
		})
	}
	return all
}
