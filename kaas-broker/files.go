package broker

import (
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/openfiles"
)

// FileNeeds says how many open files a broker takes.
type FileNeeds struct {
	// Partitions were found when the broker was opened.
	Partitions int
	// Least is what it takes to keep them all open, a few of them in use, with 100 connections.
	Least int
	// Ample is what it takes with all of them in use and 1,000 connections.
	Ample int
}

// FileNeeds counts the partitions that Open has found and says how many files the broker will hold
// open, with the coordinator's slots. A process that may open fewer than the least would fail in
// the middle of its work.
func (b *Broker) FileNeeds() FileNeeds {
	return FileNeeds(b.fileBudget().Needs(b.catalog.Snapshot().Partitions()))
}

func (b *Broker) fileBudget() openfiles.Budget {
	return openfiles.Budget{
		Limit: b.options.OpenFiles, MaxConnections: b.config.Network.MaxConnections,
		InMemory: b.config.Mode == config.ModeDev, Slots: b.stores.Slots.Count,
	}
}
