package volumes

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Fitness says what this broker may do. It makes no file call.
func (p *Pool) Fitness() fitness.Fitness { return fitness.Judge(p.States()) }

// Observed is for how long the volumes have been monitored.
func (p *Pool) Observed() time.Duration {
	if started := p.started.Load(); started != nil {
		return time.Since(*started)
	}
	return 0
}

// States describes each volume, and a cluster directory that has its own mount or is refused. A volume
// that is being opened is healthy, so that a broker that starts keeps its partitions there.
func (p *Pool) States() []fitness.Volume {
	all := make([]fitness.Volume, 0, len(p.monitors)+1)
	for _, m := range p.monitors {
		_, offline := p.Mounted(m.member.Name)
		if m.role != fitness.Other || isUnopened(offline) {
			offline = nil
		}
		v := m.history.Describe(m.member.Name, m.role, offline)
		if volume := m.volume(); volume != nil && v.State < fitness.Full && volume.Full() {
			v.State, v.Cause = fitness.Full, volume.FullError()
		}
		if err := p.Refusal(v.Name); err != nil {
			v.State, v.Cause, v.Probe = fitness.Refused, err, active.Probe{}
		}
		all = append(all, v)
	}
	if err := p.Refusal(ClusterDir); err != nil && p.options.ClusterVolume == nil {
		all = append(all, fitness.Volume{Name: ClusterDir, Role: fitness.Cluster, State: fitness.Refused, Cause: err})
	}
	return all
}

// PartitionFailed takes the error that has ended a leadership, or prevents its renewal.
func (p *Pool) PartitionFailed(k assignment.Key, volume string, err error) {
	if k.IsSlot() && p.options.ClusterVolume != nil {
		volume = ClusterDir
	} else if k.IsSlot() {
		volume = assignment.DefaultVolume
	}
	for _, m := range p.monitors {
		if m.member.Name == volume {
			m.history.PartitionFailed(k, err)
		}
	}
}
