package api

// UpdateFeatures, key 57, v0-v2 (KIP-584).
//
// metadata.version is fixed at the level of Kafka 3.7, and any change of it is refused. Up to v1
// each feature has its own result, as in Kafka 3.7. In v2 the first error fails the whole request.
//
// Deviations:
//   - There is a further feature, kaas.format.level. If a change of it outlasts the request, the
//     response is REQUEST_TIMED_OUT and the change continues.
//   - group.version, transaction.version, share.version and streams.version follow
//     kaas.format.level, and cannot be set on their own.
//   - v2 is offered from format level 2.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/formatlevel"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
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
	if request.Version >= 2 {
		response.ErrorCode, response.ErrorMessage = h.refusalOf(ctx, "features", h.updateAllOrNone(ctx, request, updates, &response.UnknownTags))
		return response, ctx.Err()
	}
	response.ErrorMessage = new(string)
	for _, update := range updates {
		row := kmsg.NewUpdateFeaturesResponseResult()
		row.Feature = update.Feature
		var err error
		if h.isFormatUpdate(update) {
			err = h.updateFormat(ctx, request, update, &response.UnknownTags)
		} else {
			features, _ := h.Features()
			err = judgeFeature(update, features, request.ValidateOnly)
		}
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

func (h *Handlers) isFormatUpdate(update featureUpdate) bool {
	return update.Feature == formatlevel.Feature && h.Format != nil
}

// updateAllOrNone changes the format level last, since no other feature can change. Features that
// follow the level are compared with what they will be.
func (h *Handlers) updateAllOrNone(ctx context.Context, request *kmsg.UpdateFeaturesRequest, updates []featureUpdate, tags *kmsg.Tags) (err error) {
	features, _ := h.Features()
	format := slices.IndexFunc(updates, h.isFormatUpdate)
	if format >= 0 {
		features = kafkaFeatures(clusterdir.Level(updates[format].MaxVersionLevel))
	}
	for i, update := range updates {
		// kafka-features.sh --release-version names many features, and metadata.version explains
		// the most.
		if i != format && (err == nil || update.Feature == metadataVersion) {
			err = cmp.Or(judgeFeature(update, features, request.ValidateOnly), err)
		}
	}
	if format >= 0 && err == nil {
		err = h.updateFormat(ctx, request, updates[format], tags)
	}
	if errors.Is(err, kerr.InvalidUpdateVersion) {
		return refuse(kerr.InvalidUpdateVersion, "The update failed for all features since the following feature had an error: %v", err)
	}
	return err
}

// maxFormatWait is below the Java client's request.timeout.ms, after which it would not see the reason.
const maxFormatWait = 25 * time.Second

// updateFormat adds adminapi.Losses to the tags of the response, if the request asks for them.
func (h *Handlers) updateFormat(ctx context.Context, request *kmsg.UpdateFeaturesRequest, update featureUpdate, tags *kmsg.Tags) error {
	if update.UpgradeType < upgrade || update.UpgradeType > unsafeDowngrade {
		return judgeFeature(update, nil, request.ValidateOnly)
	}
	wait := maxFormatWait
	if request.TimeoutMillis > 0 { // a broker that has forwarded the request must still get the response
		wait = min(wait, time.Duration(request.TimeoutMillis)*time.Millisecond*9/10)
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	change := formatlevel.Change{
		Level: clusterdir.Level(update.MaxVersionLevel), Downgrade: update.UpgradeType != upgrade,
		Unsafe: update.UpgradeType == unsafeDowngrade, ValidateOnly: request.ValidateOnly,
	}
	if adminapi.Has(&request.UnknownTags) {
		change.Losses = new(adminapi.Losses)
	}
	err := h.Format.Update(ctx, change)
	if change.Losses != nil {
		adminapi.Put(tags, *change.Losses)
	}
	switch {
	case errors.Is(err, formatlevel.ErrRefused):
		return refuse(kerr.InvalidUpdateVersion, "Invalid update version %d for feature %s: %v.", update.MaxVersionLevel, update.Feature, err)
	case errors.Is(err, formatlevel.ErrUnfinished):
		return refuse(kerr.RequestTimedOut, "%v", err)
	case errors.Is(err, formatlevel.ErrNotController):
		return kerr.NotController
	}
	return err
}

// judgeFeature validates an update of a feature that cannot be changed on its own.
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
		return invalid("This cluster does not support it. In kaas, the feature " + formatlevel.Feature + " enables the protocols of later releases.")
	case level < feature.Lowest || level > feature.Highest:
		return invalid("This cluster does not support it.")
	case level == feature.Level:
		return nil
	case feature.Name == shareVersion && update.UpgradeType == upgrade && level == 1 && feature.Level > level:
		return nil // scripts for earlier releases enable share groups this way
	case feature.Name != metadataVersion:
		return invalid(followsFormatLevel(feature))
	case update.UpgradeType == upgrade:
		return invalid("Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.")
	case level < losslessMetadataVersion:
		return invalid("The downgrade might delete metadata.")
	case !validateOnly:
		return invalid("The level of this cluster belongs to its version and cannot be changed.")
	}
	return nil
}

// followsFormatLevel tells how to change a feature that follows the format level.
func followsFormatLevel(feature protocol.Feature) string {
	from := enablingLevel(feature.Name)
	level := from
	if feature.Level > 0 {
		level--
	}
	return fmt.Sprintf("It is %d while %s is %d, and 0 below. To change it, run kaas format-level set %d.",
		feature.Highest, formatlevel.Feature, from, level)
}
