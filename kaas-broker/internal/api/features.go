package api

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/formatlevel"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// Kafka's metadata.version, and its levels.
const (
	metadataVersion         = "metadata.version"
	presentMetadataVersion  = 19 // 3.7-IV4
	losslessMetadataVersion = 17 // the lowest that stores metadata as the present one does
	lowestMetadataVersion   = 1  // 3.0-IV1
)

// Kafka's features that follow the format level.
const (
	groupVersion       = "group.version"       // 1: the consumer group protocol (KIP-848)
	transactionVersion = "transaction.version" // 2: the second transaction protocol (KIP-890)
)

// Format is the cluster's format level; *formatlevel.Broker has it.
type Format interface {
	Finalized() (level clusterdir.Level, epoch int64)
	Writable() clusterdir.Level
	Update(ctx context.Context, change formatlevel.Change) error
}

// Features are those that ApiVersions lists.
func (h *Handlers) Features() (features []protocol.Feature, epoch int64) {
	features = []protocol.Feature{{Name: metadataVersion, Lowest: lowestMetadataVersion, Highest: presentMetadataVersion, Level: presentMetadataVersion}}
	if h.Format == nil {
		return features, 0
	}
	level, epoch := h.Format.Finalized()
	groups, transactions := protocol.Feature{Name: groupVersion, Highest: 1}, protocol.Feature{Name: transactionVersion, Highest: 2}
	// The finalized level rises at the end of a raise, and the writable one drops at the start of a lowering.
	if min(level, h.Format.Writable()) >= clusterdir.CoordinatorLevel {
		groups.Level, transactions.Level = groups.Highest, transactions.Highest
	}
	format := protocol.Feature{
		Name: formatlevel.Feature, Lowest: int16(clusterdir.BaseLevel), Highest: int16(clusterdir.HighestLevel), Level: int16(level),
	}
	return append(features, format, groups, transactions), epoch
}
