package cluster

import (
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// reporter builds what this broker sends to the controller with each heartbeat.
type reporter struct {
	membership *membership
	changed    chan struct{} // has an element when a heartbeat should be sent at once
	draining   atomic.Bool   // it is shutting down
	drained    atomic.Bool   // by an administrator
	settling   atomic.Bool   // it waits for DNS caches
	pacer      reportPacer
}

func (r *reporter) report() active.Report {
	m, o := r.membership, r.membership.options
	if plane, err := o.DataPlane.Get(); err == nil {
		r.pacer.wait(plane.Partitions.TakingOver)
	}
	states := o.Stores.Volumes.States()
	stopping := r.draining.Load()
	fit, leaving := fitness.Judge(states), stopping || m.hint.inUse()
	losses := &active.Evidence{
		Paused: m.pauses.Freezes.Read().Lost, Links: map[int32]time.Duration{}, MountLost: fit.Fault != nil && !leaving,
		DirectoryUnreadable: leaving && !stopping,
		Observed:            min(o.Stores.Volumes.Observed(), time.Since(m.started)),
		Recent:              map[string][]time.Duration{"": evidence.Recent(0, &m.pauses.All)},
	}
	for _, v := range states {
		losses.Recent[v.Name] = v.Recent
	}
	for _, link := range m.peers.links.Losses() {
		losses.Links[link.Node] = link.Lost
	}
	report := active.Report{
		Applied: m.Assignment().Version, Reached: m.reached(), Volumes: fit.Volumes,
		HeartbeatAge: m.election.HeartbeatAge(), Standby: r.standby(), Probes: fit.Probes, Evidence: losses, Load: o.Load(),
		Draining: leaving || fit.Fault != nil,
	}
	if plane, err := o.DataPlane.Get(); err == nil {
		health := plane.Partitions.Availability()
		report.Led, report.Stalled = plane.Partitions.Led(), health.Stalled
		report.Sizes = o.LedSizes()
		r.pacer.reported(health.Recovering)
	}
	// A broker whose mount hangs becomes a standby, and then has no partition that could stall.
	for _, p := range report.Probes {
		if deadline := o.Config.Storage.FsyncDeadline; deadline > 0 && p.Latency >= deadline {
			report.Stalled = true
		}
	}
	return report
}

// notify has the next heartbeat sent at once. It does not block.
func (r *reporter) notify() {
	select {
	case r.changed <- struct{}{}:
	default:
	}
}
