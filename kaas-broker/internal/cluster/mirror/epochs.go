package mirror

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// A mirrored topic starts a margin above the epochs of its source, and its deletion raises the epoch
// floor of its cluster to there. Two clusters that mirror each other's new topics, and delete the
// copies in turn, therefore use up two margins in each round.
const (
	epochsPerRound = 2 * metastore.SourceEpochMargin
	// warningEpoch leaves three quarters of the rounds for a reaction.
	warningEpoch = storage.MaxMirroredEpoch / 4

	epochAdvice = "delete or resync mirrored topics in batches or on one cluster only, or mirror in one direction"
)

func (l listing) highestEpoch() (highest int32) {
	for _, t := range l.topics {
		highest = max(highest, t.epoch)
	}
	return highest
}

func epochsLeft(highest int32) string {
	return fmt.Sprintf("the source has reached leader epoch %d of %d, so two clusters that mirror each other can take about %d more turns at deleting mirrored topics",
		highest, storage.MaxMirroredEpoch, max(storage.MaxMirroredEpoch-highest, 0)/epochsPerRound)
}

// epochWarning is empty while the source's leader epochs are far from the limit.
func epochWarning(l listing) string {
	if highest := l.highestEpoch(); highest >= warningEpoch {
		return epochsLeft(highest) + ": " + epochAdvice
	}
	return ""
}
