package mirror

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

var validSettingName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-zA-Z0-9._-]{1,128}$`) })

// translator decides which settings of the source's topics are set here.
type translator struct {
	broker   config.Values
	defaults map[string]string
}

func newTranslator(broker config.Values) translator {
	var names []string
	for _, key := range topicconfig.Keys() {
		names = append(names, key.Name)
	}
	t := translator{broker, map[string]string{}}
	for _, entry := range topicconfig.Describe(broker, nil, names) {
		t.defaults[entry.Name] = *cmp.Or(entry.Value, new(""))
	}
	return t
}

// translate returns the overrides that make a topic behave as on the source, and the names of the
// settings that it leaves out.
func (t translator) translate(described kmsg.DescribeConfigsResponseResource) (overrides map[string]string, skipped []string, err error) {
	if described.ErrorCode != 0 || len(described.Configs) == 0 {
		return nil, nil, fmt.Errorf("its settings cannot be read: %w", cmp.Or(source.ErrorFor(described.ErrorCode), source.ErrMalformed))
	}
	wanted, tiered := map[string]string{}, t.tiers(described.Configs)
	for _, c := range described.Configs {
		local, known := t.defaults[c.Name]
		// A new topic copies the source's paused cleanup, or its promotion would delete restored
		// records.
		initial := c.Name == topicconfig.CleanupPaused || tiered && isInitial(c.Name)
		copied := known && c.Value != nil && (metastore.IsCopied(c.Name) || initial)
		own := c.Source == kmsg.ConfigSourceDynamicTopicConfig
		if copied && (own || *c.Value != local) {
			wanted[c.Name] = *c.Value
		} else if own && validSettingName().MatchString(c.Name) {
			skipped = append(skipped, c.Name)
		}
	}
	if topicconfig.Validate(t.broker, wanted) == nil {
		return wanted, setOf(skipped), nil
	}
	overrides = map[string]string{}
	for _, name := range slices.SortedFunc(maps.Keys(wanted), retentionFirst) {
		overrides[name] = wanted[name]
		if topicconfig.Validate(t.broker, overrides) != nil {
			delete(overrides, name)
			skipped = append(skipped, name)
		}
	}
	return overrides, setOf(skipped), nil
}

// inherited returns the overrides that are not set on the source's topic itself.
func inherited(described kmsg.DescribeConfigsResponseResource, overrides map[string]string) map[string]string {
	defaults := maps.Clone(overrides)
	for _, c := range described.Configs {
		if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
			delete(defaults, c.Name)
		}
	}
	return defaults
}

// tiers reports whether a topic is tiered in the source, and can be here.
func (t translator) tiers(settings []kmsg.DescribeConfigsResponseResourceConfig) bool {
	return slices.ContainsFunc(settings, func(c kmsg.DescribeConfigsResponseResourceConfig) bool {
		return c.Name == topicconfig.RemoteStorageEnable && c.Value != nil && *c.Value == "true"
	}) && t.broker.RemoteStorage().URL != ""
}

// isInitial reports whether a tiering setting is copied when the topic is created. That excludes
// remote.log.copy.disable, with which the source's whole history would stay on the volume.
func isInitial(name string) bool {
	return name == topicconfig.RemoteStorageEnable || name == topicconfig.LocalRetentionMs || name == topicconfig.LocalRetentionBytes
}

// retentionFirst sorts the tiering settings last: a conflict must not cost a topic its retention.
func retentionFirst(a, b string) int {
	switch {
	case isInitial(a) == isInitial(b):
		return cmp.Compare(a, b)
	case isInitial(a):
		return 1
	default:
		return -1
	}
}
