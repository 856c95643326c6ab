package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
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
	var shareGroups []string
	if update.UpgradeType == unsafeDowngrade {
		adminapi.Put(&request.UnknownTags, adminapi.Losses{})
		shareGroups = c.shareGroupNames(ctx)
	}
	var losses adminapi.Losses
	var known bool
	err = retry(ctx, func() error {
		response, err := request.RequestWith(ctx, c.raw)
		if err != nil {
			return err
		}
		losses, known, _ = adminapi.Get[adminapi.Losses](&response.UnknownTags)
		err = errorOf(response.ErrorCode, response.ErrorMessage)
		for _, result := range response.Results { // before v2
			err = cmp.Or(err, errorOf(result.ErrorCode, result.ErrorMessage))
		}
		return needsAlter(err)
	})
	o.finish(dryRun, err)
	// A change that outlasts the request goes on deleting.
	if o.addLosses(losses, shareGroups); err != nil {
		if o.Done = !dryRun && len(o.Changes) > 0; o.Done {
			o.Action = Altered // the level is not lowered yet
		}
	} else if update.UpgradeType == unsafeDowngrade && !known {
		o.Warnings = append(o.Warnings, "the active controller is of an earlier release, and does not list the share groups and settings that this deletes")
	}
	return []Outcome{o}, nil
}

// shareGroupNames lists the share groups that the client can see. The controller names only a few.
func (c *Client) shareGroupNames(ctx context.Context) (names []string) {
	ctx, cancel := context.WithTimeout(ctx, c.sideTimeout())
	defer cancel()
	groups, _ := c.ListGroups(ctx) // addLosses counts the missing ones
	for _, g := range groups {
		if g.Type == typeShare {
			names = append(names, g.Name)
		}
	}
	return unique(names)
}

// sideTimeout bounds a list that only describes a change, so that the change keeps most of the time.
func (c *Client) sideTimeout() time.Duration {
	return time.Duration(c.timeoutMillis) * time.Millisecond / 4
}

func (o *Outcome) addLosses(l adminapi.Losses, shareGroups []string) {
	if l.ShareGroupCount == 0 || len(shareGroups) < len(l.ShareGroups) {
		shareGroups = l.ShareGroups
	}
	for _, name := range shareGroups {
		o.Changes = append(o.Changes, Change{Key: "share group", From: &name})
	}
	if unnamed := l.ShareGroupCount - len(shareGroups); unnamed > 0 {
		o.Changes = append(o.Changes, Change{Key: "further share groups", From: text(unnamed)})
	}
	if count := max(l.ShareGroupCount, len(shareGroups)); count > 0 {
		o.warnf("the downgrade deletes %s with their offsets", Counted(count, "share group"))
	}
	o.addRemovedSettings("group", l.GroupSettings)
	o.addRemovedSettings("topic", l.TopicSettings)
	if l.LockedOut != "" {
		o.Warnings = append(o.Warnings, "members that use the consumer group protocol are locked out of the groups "+l.LockedOut)
	}
	if l.StreamsLockedOut != "" {
		o.Warnings = append(o.Warnings, "applications with group.protocol=streams are locked out of the groups "+l.StreamsLockedOut)
	}
	if l.Incomplete != "" {
		o.Warnings = append(o.Warnings, "more share groups may be deleted than are listed: "+l.Incomplete)
	}
}

func (o *Outcome) addRemovedSettings(kind string, settings map[string]map[string]string) {
	if len(settings) > 0 {
		o.warnf("the downgrade deletes settings of %s", Counted(len(settings), kind))
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		for _, key := range slices.Sorted(maps.Keys(settings[name])) {
			o.Changes = append(o.Changes, Change{Key: fmt.Sprintf("%s of %s %s", key, kind, name), From: new(settings[name][key])})
		}
	}
}
