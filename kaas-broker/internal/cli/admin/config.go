package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// Resource is a topic, a group, a broker, or the defaults of all brokers.
type Resource struct {
	kind kmsg.ConfigResourceType
	name string
}

// TopicResource names a topic.
func TopicResource(name string) Resource { return Resource{kmsg.ConfigResourceTypeTopic, name} }

// GroupResource names a group, which need not exist.
func GroupResource(id string) Resource { return Resource{kmsg.ConfigResourceTypeGroupConfig, id} }

// BrokerResource names a broker by its id. The empty id stands for the defaults of all brokers.
func BrokerResource(id string) Resource { return Resource{kmsg.ConfigResourceTypeBroker, id} }

// LoggerResource names the log levels of a broker's process.
func LoggerResource(id string) Resource { return Resource{kmsg.ConfigResourceTypeBrokerLogger, id} }

// broker returns the id of the broker that alone answers for the resource, if there is one.
func (r Resource) broker() (id int32, found bool) {
	ofBroker := r.kind == kmsg.ConfigResourceTypeBroker || r.kind == kmsg.ConfigResourceTypeBrokerLogger
	number, err := strconv.ParseInt(r.name, 10, 32)
	return int32(number), ofBroker && err == nil
}

// requestor returns a requestor for the broker that the resource belongs to, or else for any
// broker.
func (c *Client) requestor(ctx context.Context, r Resource) kmsg.Requestor {
	if id, found := r.broker(); found {
		return route.To(ctx, c.raw, id)
	}
	return c.raw
}

func (r Resource) String() string {
	switch {
	case r.kind == kmsg.ConfigResourceTypeTopic:
		return "topic " + r.name
	case r.kind == kmsg.ConfigResourceTypeGroupConfig:
		return "group " + r.name
	case r.kind == kmsg.ConfigResourceTypeClientMetrics:
		return "client-metrics " + r.name
	case r.kind == kmsg.ConfigResourceTypeBrokerLogger:
		return "loggers of broker " + r.name
	case r.name == "":
		return "all brokers"
	default:
		return "broker " + r.name
	}
}

// Definition returns what this release knows of a key of such a resource; the zero value if nothing.
func (r Resource) Definition(name string) configdef.Definition {
	switch r.kind {
	case kmsg.ConfigResourceTypeTopic:
		key, _ := topicconfig.Lookup(name)
		return key.Definition
	case kmsg.ConfigResourceTypeGroupConfig:
		key, _ := groupconfig.Lookup(name)
		return key.Definition
	default:
		key, _ := config.FindRunning(name)
		return key.Definition
	}
}

// source is where the overrides of the resource itself come from.
func (r Resource) source() kmsg.ConfigSource {
	switch {
	case r.kind == kmsg.ConfigResourceTypeTopic:
		return kmsg.ConfigSourceDynamicTopicConfig
	case r.kind == kmsg.ConfigResourceTypeGroupConfig:
		return kmsg.ConfigSourceGroupConfig
	case r.kind == kmsg.ConfigResourceTypeClientMetrics:
		return kmsg.ConfigSourceClientMetricsConfig
	case r.kind == kmsg.ConfigResourceTypeBrokerLogger:
		return kmsg.ConfigSourceDynamicBrokerLoggerConfig
	case r.name == "":
		return kmsg.ConfigSourceDynamicDefaultBrokerConfig
	default:
		return kmsg.ConfigSourceDynamicBrokerConfig
	}
}

// Setting is a key with its effective value.
type Setting struct {
	Key   string  `json:"key"`
	Value *string `json:"value"` // nil if there is none, or if it is sensitive
	// Source is topic, group, broker, cluster (set for all brokers), static (set at the start) or
	// default.
	Source    string `json:"source"`
	Sensitive bool   `json:"sensitive,omitempty"`
	ReadOnly  bool   `json:"readOnly,omitempty"`

	override bool // it is set on the resource itself
}

// SourceDefault is the Source of a setting that has not been set.
const SourceDefault = "default"

// Hidden stands for a sensitive value.
const Hidden = "(hidden)"

// undescribed stands for the value of a topic's key that the broker removes but does not describe.
const undescribed = "(any value; this broker does not show the key)"

var sources = map[kmsg.ConfigSource]string{
	kmsg.ConfigSourceDynamicTopicConfig:         "topic",
	kmsg.ConfigSourceGroupConfig:                "group",
	kmsg.ConfigSourceDynamicBrokerConfig:        "broker",
	kmsg.ConfigSourceDynamicBrokerLoggerConfig:  "broker",
	kmsg.ConfigSourceDynamicDefaultBrokerConfig: "cluster",
	kmsg.ConfigSourceStaticBrokerConfig:         "static",
	kmsg.ConfigSourceDefaultConfig:              SourceDefault,
}

// Config is the configuration of a resource.
type Config struct {
	Resource string    `json:"resource"`
	Settings []Setting `json:"settings"`
}

// FirstBroker is the broker with the lowest id.
func (c *Client) FirstBroker(ctx context.Context) (Resource, error) {
	brokers, err := c.liveBrokers(ctx)
	if err != nil || len(brokers) == 0 {
		return Resource{}, cmp.Or(err, errors.New("list the brokers: there are none"))
	}
	return BrokerResource(strconv.Itoa(int(slices.Min(brokers)))), nil
}

// DescribeConfig returns these keys of a resource, or all if there are none.
func (c *Client) DescribeConfig(ctx context.Context, r Resource, keys []string) (Config, error) {
	asked := keys
	if r.kind == kmsg.ConfigResourceTypeBroker {
		asked = append([]string{"kaas.*"}, keys...) // other brokers ignore that name
	}
	settings, err := c.settingsWith(ctx, r, asked)
	if err == nil {
		err = c.checkKnown(ctx, r, settings, keys)
	}
	if err != nil {
		return Config{}, fmt.Errorf("%s: %w", r, err)
	}
	if len(keys) > 0 {
		settings = slices.DeleteFunc(settings, func(s Setting) bool { return !slices.Contains(keys, s.Key) })
	}
	return Config{r.String(), settings}, nil
}

// settingsWith is describeWith for one resource.
func (c *Client) settingsWith(ctx context.Context, r Resource, keys []string) ([]Setting, error) {
	d := c.describeWith(ctx, []Resource{r}, keys)[r]
	return d.settings, d.err
}

// settings is describeConfigs for one resource.
func (c *Client) settings(ctx context.Context, r Resource, keys ...string) ([]Setting, error) {
	d := c.describeConfigs(ctx, []Resource{r}, keys)[r]
	return d.settings, d.err
}

func settingsOf(r Resource, resource kmsg.DescribeConfigsResponseResource) ([]Setting, error) {
	if err := errorOf(resource.ErrorCode, resource.ErrorMessage); err != nil {
		return nil, err
	}
	settings := make([]Setting, len(resource.Configs))
	for i, entry := range resource.Configs {
		source := cmp.Or(sources[entry.Source], entry.Source.String())
		// Kafka gives log.retention.hours the source of log.retention.ms, which is then its first synonym.
		borrowed := len(entry.ConfigSynonyms) > 0 && entry.ConfigSynonyms[0].Name != entry.Name
		settings[i] = Setting{entry.Name, entry.Value, source, entry.IsSensitive, entry.ReadOnly, entry.Source == r.source() && !borrowed}
	}
	slices.SortFunc(settings, func(a, b Setting) int { return cmp.Compare(a.Key, b.Key) })
	return settings, nil
}

func overrides(settings []Setting) map[string]string {
	values := map[string]string{}
	for _, s := range settings {
		if s.override {
			values[s.Key] = *cmp.Or(s.Value, new(Hidden))
		}
	}
	return values
}

// ConfigEdit sets some keys and removes the overrides of others. All other keys stay as they are.
type ConfigEdit struct {
	Set   map[string]string
	Unset []string
}

func (e ConfigEdit) applyTo(before map[string]string) map[string]string {
	after := maps.Clone(before)
	maps.Copy(after, e.Set)
	for _, key := range e.Unset {
		delete(after, key)
	}
	return after
}

// AlterConfig changes a resource in one request. In a dry run the broker only validates it.
func (c *Client) AlterConfig(ctx context.Context, r Resource, edit ConfigEdit, dryRun bool) Outcome {
	warnings := c.ConfigWarnings(ctx, r, edit)
	o := c.editConfigs(ctx, []Resource{r}, edit, dryRun)[r]
	if o.Error == "" {
		o.Warnings = warnings
	}
	return o
}

// ConfigWarnings says which records an edit deletes.
func (c *Client) ConfigWarnings(ctx context.Context, r Resource, edit ConfigEdit) []string {
	switch r.kind {
	case kmsg.ConfigResourceTypeTopic:
		return c.LossWarnings(ctx, map[string]TopicEdit{r.name: {ConfigEdit: edit}})[r.name]
	case kmsg.ConfigResourceTypeBroker:
		return c.inheritedLossWarnings(ctx, r, edit)
	default: // no setting of a group or a logger deletes records
		return nil
	}
}

// editConfigs is AlterConfig for several resources, without the warnings.
func (c *Client) editConfigs(ctx context.Context, resources []Resource, edit ConfigEdit, dryRun bool) map[Resource]Outcome {
	outcomes := make(map[Resource]Outcome, len(resources))
	for _, r := range resources {
		outcomes[r] = Outcome{Name: r.String(), Action: Unchanged}
	}
	if len(edit.Set)+len(edit.Unset) == 0 {
		return outcomes
	}
	before := c.describeWith(ctx, resources, slices.AppendSeq(slices.Clone(edit.Unset), maps.Keys(edit.Set)))
	edits, unknown := map[Resource]ConfigEdit{}, map[Resource]error{}
	for r, d := range before {
		if d.err != nil {
			continue
		}
		unknown[r] = c.checkKnown(ctx, r, d.settings, withoutTopicKeys(r, edit.Unset))
		if unknown[r] == nil {
			edits[r] = edit // even if nothing seems to change: a broker's view may be behind
		}
	}
	refusals := c.AlterConfigs(ctx, edits, dryRun)
	for r, o := range outcomes {
		err := cmp.Or(before[r].err, unknown[r], refusals[r])
		o.Changes = edit.changes(r, before[r].settings)
		if len(o.Changes) > 0 || err != nil {
			o.Action = Altered
		}
		o.finish(dryRun, err)
		outcomes[r] = o
	}
	return outcomes
}

// withoutTopicKeys leaves out the topic keys of this release. After a rollback, a topic can have one
// that its broker does not describe.
func withoutTopicKeys(r Resource, keys []string) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		_, err := topicconfig.Lookup(key)
		return r.kind == kmsg.ConfigResourceTypeTopic && err == nil
	})
}

// checkKnown refuses keys that the resource does not have. A broker accepts their removal.
func (c *Client) checkKnown(ctx context.Context, r Resource, settings []Setting, keys []string) error {
	if len(keys) > 0 && r == BrokerResource("") { // which describes only the keys that are set
		broker, err := c.FirstBroker(ctx)
		if err != nil {
			return err
		}
		all, err := c.settingsWith(ctx, broker, keys)
		if err != nil {
			return err
		}
		settings = slices.Concat(settings, all)
	}
	known := make([]string, len(settings))
	for i, s := range settings {
		known[i] = s.Key
	}
	for _, key := range keys {
		// A broker describes a listener's key only while it is set.
		ofListener := r.kind == kmsg.ConfigResourceTypeBroker && strings.HasPrefix(key, "listener.name.") &&
			slices.ContainsFunc(known, func(base string) bool { return strings.HasSuffix(key, "."+base) })
		if !ofListener && !slices.Contains(known, key) {
			return fmt.Errorf("no setting %s%s", key, didYouMean(key, known))
		}
	}
	return nil
}

// changes compares the edit with the settings before it, without repeating a secret.
func (e ConfigEdit) changes(r Resource, before []Setting) (changes []Change) {
	settings := make(map[string]Setting, len(before))
	for _, s := range before {
		settings[s.Key] = s
	}
	for _, key := range slices.Sorted(maps.Keys(e.Set)) {
		old, known := settings[key]
		switch value := e.Set[key]; {
		case old.Sensitive || !known && manifest.IsSecretKey(key):
			changes = append(changes, Change{Key: key, To: new(Hidden)})
		case !old.override || old.Value == nil || *old.Value != value:
			changes = append(changes, Change{Key: key, From: old.Value, To: &value})
		}
	}
	for _, key := range unique(e.Unset) {
		switch old, known := settings[key]; {
		case old.override:
			changes = append(changes, Change{Key: key, From: cmp.Or(old.Value, new(Hidden))})
		case !known && r.kind == kmsg.ConfigResourceTypeTopic: // see withoutTopicKeys
			changes = append(changes, Change{Key: key, From: new(undescribed)})
		}
	}
	return changes
}
