package api

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/formatlevel"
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
	shareVersion       = "share.version"       // 2: share groups (KIP-932) with dead-letter topics (KIP-1191)
	streamsVersion     = "streams.version"     // 1: streams groups (KIP-1071)
)

// Format is the cluster's format level; *formatlevel.Broker has it.
type Format interface {
	Finalized() (level clusterdir.Level, epoch int64)
	Writable() clusterdir.Level
	Update(ctx context.Context, change formatlevel.Change) error
}

// Features are those that ApiVersions lists. Clients believe the broker with the highest epoch, so
// the features depend on nothing but the stored format, whose epoch rises with every change.
func (h *Handlers) Features() (features []protocol.Feature, epoch int64) {
	if h.Format == nil {
		return kafkaFeatures(clusterdir.BaseLevel)[:1], 0
	}
	level, epoch := h.Format.Finalized()
	// The finalized level rises when every broker has applied a raise, and the writable one drops
	// when a lowering begins.
	return append(kafkaFeatures(min(level, h.Format.Writable())), protocol.Feature{
		Name: formatlevel.Feature, Lowest: int16(clusterdir.BaseLevel), Highest: int16(formats.MaxLevel), Level: int16(level),
	}), epoch
}

// kafkaFeatures are Kafka's features at a format level, metadata.version first.
func kafkaFeatures(level clusterdir.Level) []protocol.Feature {
	metadata := protocol.Feature{Name: metadataVersion, Lowest: lowestMetadataVersion, Highest: presentMetadataVersion, Level: presentMetadataVersion}
	features := []protocol.Feature{
		{Name: groupVersion, Highest: 1}, {Name: transactionVersion, Highest: 2}, {Name: shareVersion, Highest: 2}, {Name: streamsVersion, Highest: 1},
	}
	for i, f := range features {
		if level >= enablingLevel(f.Name) {
			features[i].Level = f.Highest
		}
	}
	return append([]protocol.Feature{metadata}, features...)
}

// enablingLevel returns the format level from which a feature that follows it is enabled.
func enablingLevel(feature string) clusterdir.Level {
	switch feature {
	case shareVersion:
		return clusterdir.ShareLevel
	case streamsVersion:
		return clusterdir.StreamsLevel
	default:
		return clusterdir.CoordinatorLevel
	}
}
