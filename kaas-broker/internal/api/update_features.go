package api

// UpdateFeatures, key 57, v0-v1 (KIP-584).
//
// metadata.version is fixed at the level of Kafka 3.7. Requests are validated as Kafka 3.7 does,
// and any change of that level is refused.
//
// Deviations:
//   - There is a second feature, kaas.format.level. If a change of it outlasts the request, the
//     response is REQUEST_TIMED_OUT and the change continues.

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/formatlevel"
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
	response.ErrorMessage = new(string)
	updates := slices.Clone(request.FeatureUpdates)
	slices.SortStableFunc(updates, func(a, b featureUpdate) int { return strings.Compare(a.Feature, b.Feature) })
	for _, update := range slices.CompactFunc(updates, func(a, b featureUpdate) bool { return a.Feature == b.Feature }) {
		if request.Version == 0 {
			update.UpgradeType = upgrade
			if update.AllowDowngrade {
				update.UpgradeType = safeDowngrade
			}
		}
		row := kmsg.NewUpdateFeaturesResponseResult()
		row.Feature = update.Feature
		var err error
		if update.Feature == formatlevel.Feature && h.Format != nil {
			err = h.updateFormat(ctx, request, update)
		} else {
			err = judgeFeature(update, request.ValidateOnly)
		}
		row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "feature "+update.Feature, err)
		response.Results = append(response.Results, row)
	}
	return response, ctx.Err()
}

type featureUpdate = kmsg.UpdateFeaturesRequestFeatureUpdate

// maxFormatWait is below the Java client's request.timeout.ms, after which it would not see the reason.
const maxFormatWait = 25 * time.Second

// updateFormat treats an unsafe downgrade as a safe one: there is no way to lower the level that
// loses data.
func (h *Handlers) updateFormat(ctx context.Context, request *kmsg.UpdateFeaturesRequest, update featureUpdate) error {
	if update.UpgradeType < upgrade || update.UpgradeType > unsafeDowngrade {
		return judgeFeature(update, request.ValidateOnly)
	}
	wait := maxFormatWait
	if request.TimeoutMillis > 0 { // a broker that has forwarded the request must still get the response
		wait = min(wait, time.Duration(request.TimeoutMillis)*time.Millisecond*9/10)
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	err := h.Format.Update(ctx, formatlevel.Change{
		Level: clusterdir.Level(update.MaxVersionLevel), Downgrade: update.UpgradeType != upgrade, ValidateOnly: request.ValidateOnly,
	})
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

func judgeFeature(update featureUpdate, validateOnly bool) error {
	level, highest := update.MaxVersionLevel, int16(presentMetadataVersion)
	invalid := func(reason string) error {
		return refuse(kerr.InvalidUpdateVersion, "Invalid update version %d for feature %s. %s", level, update.Feature, reason)
	}
	if update.Feature != metadataVersion {
		highest = 0
	}
	switch {
	case update.UpgradeType < upgrade || update.UpgradeType > unsafeDowngrade:
		return invalid("The controller does not support the given upgrade type.")
	case level < 0:
		return invalid("A feature version cannot be less than 0.")
	case level > highest || highest > 0 && level < lowestMetadataVersion:
		return invalid("This cluster does not support it.")
	case level == highest:
		return nil
	case update.UpgradeType == upgrade:
		return invalid("Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.")
	case level < losslessMetadataVersion:
		return invalid("The downgrade might delete metadata.")
	case !validateOnly:
		return invalid("The level of this cluster belongs to its version and cannot be changed.")
	}
	return nil
}
