package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
)

// openCounters is the first step of Open, because other parts count events and list problems.
func (b *Broker) openCounters(context.Context) (err error) {
	b.observed = &observe.Broker{Problems: problems.NewBoard(b.config.BrokerID), Waits: &observe.RequestWaits{Excused: b.waitsForBandwidth}}
	b.counters, err = observe.NewCounters(b.options.MeterProvider)
	return err
}

// openInstruments is the last step of Open: metrics can be collected from here on.
func (b *Broker) openInstruments(context.Context) (err error) {
	b.observed = &observe.Broker{
		Config: b.config, Version: b.options.Version, Started: b.started,
		Engine: b.engine, RemoteOwner: b.remote.owner,
		Cluster: b.cluster, Stores: b.stores, Catalog: b.catalog, Partitions: b.partitions, Groups: b.groups,
		Memory: b.memory.MemoryBudget, Members: b.memory.members, CoordinatorLimits: b.memory.coordinatorLimits,
		Limits: b.limits, StreamsApps: b.streamsApps,
		Throttle: b.throttle, Traffic: b.traffic, DecodeCounters: b.decodeCounters, Server: b.server, Problems: b.observed.Problems, Waits: b.observed.Waits,
		DeadLetters: b.deadLetters, OffsetEcho: b.offsetEcho, MirroredBytes: b.fetcher.CopiedBytes, Policy: b.policies.Current,
	}
	b.observed.Problems.Open(b.observed.FindProblems)
	b.checkups.Store(b.newCheckup())
	b.readiness = observe.NewReadiness(b.observed, b.apis)
	b.gauges, err = observe.RegisterGauges(b.options.MeterProvider, b.observed)
	return err
}
