package broker

import (
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/producerids"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/listeners"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// Parts are the private parts of a broker that its tests inspect. Those tests cannot be in this
// package, because testcluster imports it.
type Parts struct {
	Advertised  *listeners.Advertised
	Catalog     *catalog.Catalog
	Cluster     cluster.Cluster
	Config      *config.Config
	Groups      *coordinator.Coordinator
	Observed    *observe.Broker
	Partitions  *ownership.Manager
	Policies    *access.Policies
	ProducerIDs *producerids.Allocator
	Settings    *access.Settings
	Stores      *stores.Stores
}

// PartsOf returns the parts of an open broker.
func PartsOf(b *Broker) Parts {
	return Parts{
		Advertised:  b.advertised,
		Catalog:     b.catalog,
		Cluster:     b.cluster,
		Config:      b.config,
		Groups:      b.groups,
		Observed:    b.observed,
		Partitions:  b.partitions,
		Policies:    b.policies,
		ProducerIDs: b.producerIDs,
		Settings:    b.settings,
		Stores:      b.stores,
	}
}

// RenewTerm returns a Term for the same time as controller that has declared nothing yet.
func RenewTerm(b *Broker, t *Term) *Term { return newTerm(t.term, b.audit) }
