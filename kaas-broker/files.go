package broker

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/listeners"
)

// FileNeeds says how many open files a broker takes.
type FileNeeds struct {
	// Partitions were found when the broker was opened.
	Partitions int
	// Least is what it takes to keep them all open, a few of them in use, with 100 connections.
	Least int
	// Ample is what it takes with all of them in use and at least 1,000 connections.
	Ample int
}

// FileNeeds counts the partitions that Open has found and says how many files the broker will hold
// open, with the coordinator's slots. A process that may open fewer than the least would fail in
// the middle of its work.
func (b *Broker) FileNeeds() FileNeeds {
	return FileNeeds(b.fileBudget().Needs(b.catalog.Snapshot().Partitions()))
}

func (b *Broker) fileBudget() limits.FileBudget {
	return limits.FileBudget{
		Limit: b.options.OpenFiles, MaxConnections: b.config.Network.MaxConnections, PerPartition: b.config.Storage.FilesPerPartition,
		InMemory: b.config.Mode == config.ModeDev, Slots: b.stores.Slots.Count,
	}
}

// limitConnections applies the connection limits of the settings, lowered to the files that the
// partitions leave.
func (b *Broker) limitConnections() {
	b.limiting.Lock()
	defer b.limiting.Unlock()
	values, budget := b.settings.Values(), b.fileBudget()
	budget.MaxConnections = values.Network().MaxConnections
	b.admission.Configure(limits.AdmissionOptions{
		Budget: budget, Partitions: b.catalog.Snapshot().Partitions(), Server: b.server, OpenFiles: b.tcp.OpenFiles, Logger: b.log,
		SetLimit: func(connections int) { listeners.ApplyLimits(b.server, b.config.Listeners, values, connections) },
	})
}

// followOpenFiles adjusts the connection limit to the topics and to the files in use, until ctx ends.
func (b *Broker) followOpenFiles(ctx context.Context) error {
	changed := make(chan struct{}, 1)
	defer b.catalog.Watch(changed)()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	b.limitConnections()
	for {
		b.closeSocketsFirstOnNFS()
		b.followAssignedMemory()
		select {
		case <-changed:
			b.limitConnections()
		case <-ticker.C:
			b.admission.Adjust()
		case <-ctx.Done():
			return nil
		}
	}
}
