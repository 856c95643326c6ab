package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

const formatFeature = "kaas.format.level"

// The upgrade types of KIP-778.
const (
	upgrade         int8 = 1
	safeDowngrade   int8 = 2
	unsafeDowngrade int8 = 3
)

var errNoFormatLevel = errors.New("the cluster has no format level: it is Apache Kafka or an older release of kaas")

// FormatLevel is the level of the last complete change, and the range that a broker supports.
type FormatLevel struct {
	Level   int16 `json:"level"`
	Lowest  int16 `json:"lowest"`
	Highest int16 `json:"highest"`
}

// FormatLevel asks the active controller if there is one, because other brokers learn of a change
// later.
func (c *Client) FormatLevel(ctx context.Context) (f FormatLevel, err error) {
	metadata, err := c.adm.BrokerMetadata(ctx)
	if err != nil {
		return f, fmt.Errorf("find the active controller: %w", err)
	}
	broker := kmsg.Requestor(c.raw)
	if metadata.Controller >= 0 {
		broker = route.To(ctx, c.raw, metadata.Controller)
	}
	response, err := apiVersions(ctx, broker)
	if err != nil {
		return f, fmt.Errorf("read the format level: %w", err)
	}
	for _, feature := range response.SupportedFeatures {
		if feature.Name == formatFeature {
			f.Lowest, f.Highest = feature.MinVersion, feature.MaxVersion
		}
	}
	for _, feature := range response.FinalizedFeatures {
		if feature.Name == formatFeature {
			f.Level = feature.MaxVersionLevel
			return f, nil
		}
	}
	return f, errNoFormatLevel
}

// SetFormatLevel raises or lowers the level. In a dry run the controller only checks whether the
// change can begin. A request for the present level is sent too: it cancels an unfinished change.
func (c *Client) SetFormatLevel(ctx context.Context, level int16, unsafe, dryRun bool) ([]Outcome, error) {
	present, err := c.FormatLevel(ctx)
	if err != nil {
		return nil, err
	}
	o := Outcome{Name: "format level", Action: Raised, Changes: []Change{{Key: formatFeature, From: text(present.Level), To: text(level)}}}
	update := kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: formatFeature, MaxVersionLevel: level, UpgradeType: upgrade}
	switch {
	case level == present.Level:
		o.Action, o.Changes = Unchanged, nil
	case level < present.Level && unsafe:
		o.Action, update.UpgradeType = Lowered, unsafeDowngrade
	case level < present.Level:
		o.Action, update.UpgradeType = Lowered, safeDowngrade
	}
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.TimeoutMillis, request.ValidateOnly = c.timeoutMillis, dryRun
	request.FeatureUpdates = append(request.FeatureUpdates, update)
	o.finish(dryRun, retry(ctx, func() error {
		response, err := request.RequestWith(ctx, c.raw)
		if err != nil {
			return err
		}
		err = errorOf(response.ErrorCode, response.ErrorMessage)
		for _, result := range response.Results { // before v2
			err = cmp.Or(err, errorOf(result.ErrorCode, result.ErrorMessage))
		}
		return needsAlter(err)
	}))
	return []Outcome{o}, nil
}
