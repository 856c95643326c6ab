package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
)

// upgrade is the upgrade type of KIP-778 that raises a feature.
const upgrade int8 = 1

var errNoFormatLevel = errors.New("the cluster has no format level: it is not kaas")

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
		if feature.Name == formats.Feature {
			f.Lowest, f.Highest = feature.MinVersion, feature.MaxVersion
		}
	}
	for _, feature := range response.FinalizedFeatures {
		if feature.Name == formats.Feature {
			f.Level = feature.MaxVersionLevel
			return f, nil
		}
	}
	return f, errNoFormatLevel
}

// RaiseFormatLevel asks for a level. Only brokers of v0.0.10 and earlier can have a lower one. A request
// for the present level is sent too, because it cancels their unfinished change.
func (c *Client) RaiseFormatLevel(ctx context.Context, level int16, dryRun bool) ([]Outcome, error) {
	present, err := c.FormatLevel(ctx)
	if err != nil {
		return nil, err
	}
	if level < present.Level {
		return nil, fmt.Errorf("the format level is %d, and cannot be lowered", present.Level)
	}
	o := Outcome{Name: "format level", Action: Unchanged}
	if level > present.Level {
		o.Action = Raised
		o.Changes = []Change{{Key: formats.Feature, From: text(present.Level), To: text(level)}}
	}
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.TimeoutMillis, request.ValidateOnly = c.timeoutMillis, dryRun
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: formats.Feature, MaxVersionLevel: level, UpgradeType: upgrade}}
	err = retry(ctx, func() error {
		response, err := request.RequestWith(ctx, c.raw)
		if err != nil {
			return err
		}
		err = errorOf(response.ErrorCode, response.ErrorMessage)
		for _, result := range response.Results { // before v2
			err = cmp.Or(err, errorOf(result.ErrorCode, result.ErrorMessage))
		}
		return needsAlter(err)
	})
	o.finish(dryRun, err)
	return []Outcome{o}, nil
}

// sideTimeout bounds a list that only describes a change, so that the change keeps most of the time.
func (c *Client) sideTimeout() time.Duration {
	return time.Duration(c.timeoutMillis) * time.Millisecond / 4
}
