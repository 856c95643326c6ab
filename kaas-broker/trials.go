package broker

import (
	"context"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/producerids"
	"github.com/kaas-rs/kaas/kaas-broker/internal/trial"
	"github.com/kaas-rs/kaas/kaas-broker/internal/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// newProver describes what the storage trials test, and with whom. m is nil for a single broker.
func (b *Broker) newProver(m *member) *trial.Prover {
	s := b.stores
	o := trial.Options{Node: b.config.BrokerID, Volumes: b.trialVolumes(), Logger: b.log}
	if !b.config.Storage.AllowUnsafe {
		o.Refuse = s.volumes.Refuse
	}
	if m != nil {
		o.Peers = m.trialPeers
	}
	return trial.New(o)
}

// trialVolumes has the cluster directory even inside the data directory, where it may be another
// mount.
func (b *Broker) trialVolumes() []trial.Volume {
	s := b.stores
	all := []trial.Volume{{Name: volumes.ClusterDir, Path: b.config.ClusterDir, Open: s.openClusterDir}}
	for _, v := range s.volumes.Members() {
		all = append(all, trial.Volume{Name: v.Name, Path: v.Path, Open: func() (vfs.Dir, error) {
			volume, err := s.volumes.Mounted(v.Name)
			if err != nil {
				return nil, err
			}
			return volume.OpenDir(".")
		}})
	}
	return all
}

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

// mayControl reports whether the cluster directory is in service on this broker.
func (m *member) mayControl() bool { return m.broker.stores.volumes.Refusal(volumes.ClusterDir) == nil }

// awaitRefusal returns when the cluster directory goes out of service, or with nil when ctx ends.
func (m *member) awaitRefusal(ctx context.Context) error {
	pool, changed := m.broker.stores.volumes, make(chan struct{}, 1)
	defer pool.Watch(changed)()
	for {
		if err := pool.Refusal(volumes.ClusterDir); err != nil {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// producerBlocks gives no producer ids from a cluster directory that is out of service: they are
// unique only where mkdir is exclusive.
type producerBlocks struct{ stores *stores }

var _ producerids.Source = producerBlocks{}

func (p producerBlocks) NextProducerBlock(ctx context.Context) (first, count int64, err error) {
	if err := p.stores.volumes.Refusal(volumes.ClusterDir); err != nil {
		return 0, 0, err
	}
	return p.stores.cluster.NextProducerBlock(ctx)
}

func (b *Broker) volumesUnsafe() []health.UnsafeVolume {
	all := []health.UnsafeVolume{}
	for _, f := range b.trials.Failures() {
		all = append(all, health.UnsafeVolume{
			Volume: f.Volume, Path: f.Path, Reason: f.Reason.Error(), InService: b.stores.volumes.Refusal(f.Volume) == nil,
		})
	}
	return all
}
