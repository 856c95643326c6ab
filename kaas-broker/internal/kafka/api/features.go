package api

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Kafka's metadata.version, and its levels.
const (
	metadataVersion         = "metadata.version"
	presentMetadataVersion  = 19 // 3.7-IV4
	losslessMetadataVersion = 17 // the lowest that stores metadata as the present one does
	lowestMetadataVersion   = 1  // 3.0-IV1
)

// Kafka's other features, which are always at their highest level.
const (
	groupVersion       = "group.version"       // 1: the consumer group protocol (KIP-848)
	transactionVersion = "transaction.version" // 2: the second transaction protocol (KIP-890)
	shareVersion       = "share.version"       // 2: share groups (KIP-932) with dead-letter topics (KIP-1191)
	streamsVersion     = "streams.version"     // 1: streams groups (KIP-1071)
)

// Features are those that ApiVersions lists. Clients believe the highest epoch that they have seen,
// and a migration raises it.
func (h *Handlers) Features() (features []protocol.Feature, epoch int64) {
	const level = int16(formats.Level)
	return []protocol.Feature{
		{Name: metadataVersion, Lowest: lowestMetadataVersion, Highest: presentMetadataVersion, Level: presentMetadataVersion},
		{Name: groupVersion, Highest: 1, Level: 1},
		{Name: transactionVersion, Highest: 2, Level: 2},
		{Name: shareVersion, Highest: 2, Level: 2},
		{Name: streamsVersion, Highest: 1, Level: 1},
		{Name: formats.Feature, Lowest: level, Highest: level, Level: level},
	}, h.FormatEpoch
}
