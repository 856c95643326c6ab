package api

// UpdateFeatures, key 57, v0-v2 (KIP-584).
//
// No feature can be changed, and a request for its present level succeeds. Up to v1 each feature has
// its own result, as in Kafka 3.7. In v2 the first error fails the whole request.
//
// Deviations:
//   - metadata.version is fixed at the level of Kafka 3.7.
//   - group.version, transaction.version, share.version and streams.version are fixed at their highest.
//   - There is a further feature, kaas.format.level.

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The kinds of change of KIP-778.
const (
	upgrade         int8 = 1
	safeDowngrade   int8 = 2
	unsafeDowngrade int8 = 3
)

func (h *Handlers) updateFeatures(ctx context.Context, r *protocol.Request, request *kmsg.UpdateFeaturesRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.UpdateFeaturesResponse](request)
	if !h.mayCluster(r.Conn, auth.Alter) {
		response.ErrorCode, response.ErrorMessage = plainly(kerr.ClusterAuthorizationFailed)
		return response, ctx.Err()
	}
	updates := distinctUpdates(request)
	features, _ := h.Features()
	if request.Version >= 2 {
		response.ErrorCode, response.ErrorMessage = h.refusalOf(ctx, "features", judgeAllFeatures(updates, features, request.ValidateOnly))
		return response, ctx.Err()
	}
	response.ErrorMessage = new(string)
	for _, update := range updates {
		row := kmsg.NewUpdateFeaturesResponseResult()
		row.Feature = update.Feature
		err := judgeFeature(update, features, request.ValidateOnly)
		row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "feature "+update.Feature, err)
		response.Results = append(response.Results, row)
	}
	return response, ctx.Err()
}

type featureUpdate = kmsg.UpdateFeaturesRequestFeatureUpdate

// distinctUpdates returns one update of each feature, sorted by name and with its upgrade type. The
// first of several duplicates wins, as in Kafka 3.7, and from v2 the last, as in Kafka 4.
func distinctUpdates(request *kmsg.UpdateFeaturesRequest) []featureUpdate {
	updates := slices.Clone(request.FeatureUpdates)
	if request.Version >= 2 {
		slices.Reverse(updates)
	}
	slices.SortStableFunc(updates, func(a, b featureUpdate) int { return strings.Compare(a.Feature, b.Feature) })
	updates = slices.CompactFunc(updates, func(a, b featureUpdate) bool { return a.Feature == b.Feature })
	if request.Version == 0 {
		for i := range updates {
			updates[i].UpgradeType = upgrade
			if updates[i].AllowDowngrade {
				updates[i].UpgradeType = safeDowngrade
			}
		}
	}
	return updates
}

// judgeAllFeatures fails if one of the updates does.
func judgeAllFeatures(updates []featureUpdate, present []protocol.Feature, validateOnly bool) (err error) {
	for _, update := range updates {
		// kafka-features.sh --release-version names many features, and metadata.version explains
		// the most.
		if err == nil || update.Feature == metadataVersion {
			err = cmp.Or(judgeFeature(update, present, validateOnly), err)
		}
	}
	if err != nil {
		return refuse(kerr.InvalidUpdateVersion, "The update failed for all features since the following feature had an error: %v", err)
	}
	return nil
}

// judgeFeature validates an update of a feature.
func judgeFeature(update featureUpdate, present []protocol.Feature, validateOnly bool) error {
	level, feature := update.MaxVersionLevel, protocol.Feature{} // an unknown feature is at level 0
	invalid := func(reason string) error {
		return refuse(kerr.InvalidUpdateVersion, "Invalid update version %d for feature %s. %s", level, update.Feature, reason)
	}
	if i := slices.IndexFunc(present, func(f protocol.Feature) bool { return f.Name == update.Feature }); i >= 0 {
		feature = present[i]
	}
	switch {
	case update.UpgradeType < upgrade || update.UpgradeType > unsafeDowngrade:
		return invalid("The controller does not support the given upgrade type.")
	case level < 0:
		return invalid("A feature version cannot be less than 0.")
	case level > feature.Highest && feature.Name == metadataVersion:
		return invalid("This cluster does not support it. In kaas, the protocols of later releases are enabled without it.")
	case level != feature.Level && feature.Name == formats.Feature:
		return invalid(fmt.Sprintf("This release runs only at format level %d.", feature.Level))
	case level < feature.Lowest || level > feature.Highest:
		return invalid("This cluster does not support it.")
	case level == feature.Level:
		return nil
	case feature.Name == shareVersion && update.UpgradeType == upgrade && level == 1 && feature.Level > level:
		return nil // scripts for Kafka 4.1 enable share groups this way
	case feature.Name != metadataVersion:
		return invalid(fmt.Sprintf("It is always %d in kaas.", feature.Level))
	case update.UpgradeType == upgrade:
		return invalid("Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.")
	case level < losslessMetadataVersion:
		return invalid("The downgrade might delete metadata.")
	case !validateOnly:
		return invalid("The level of this cluster belongs to its version and cannot be changed.")
	}
	return nil
}
