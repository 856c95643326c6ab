package formatlevel

import (
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// Writable is the highest level whose formats this broker may write now. Unlike the finalized level
// it drops as soon as a lowering begins.
func (b *Broker) Writable() clusterdir.Level { return b.Format().Level }

// CoordinatorFeatures are the protocols that the level allows.
func (b *Broker) CoordinatorFeatures() coordinator.Features {
	level := b.Writable()
	allowed := level >= clusterdir.CoordinatorLevel
	return coordinator.Features{
		ConsumerGroups: allowed, TransactionsV2: allowed, ShareGroups: level >= clusterdir.ShareLevel, StreamsGroups: level >= clusterdir.StreamsLevel,
	}
}
