package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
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

// requestor returns a requestor for the broker that the resource belongs to, or else for any
// broker.
func (c *Client) requestor(ctx context.Context, r Resource) kmsg.Requestor {
	ofBroker := r.kind == kmsg.ConfigResourceTypeBroker || r.kind == kmsg.ConfigResourceTypeBrokerLogger
	if id, err := strconv.ParseInt(r.name, 10, 32); ofBroker && err == nil {
		return route.To(ctx, c.raw, int32(id))
	}
	return c.raw
}

func (r Resource) String() string {
	switch {
	case r.kind == kmsg.ConfigResourceTypeTopic:
		return "topic " + r.name
	case r.kind == kmsg.ConfigResourceTypeGroupConfig:
		return "group " + r.name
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

// settingsWith returns all settings, and these keys if the resource has them. kaas describes the keys
// that came after Kafka 3.7 only if they are set or named.
func (c *Client) settingsWith(ctx context.Context, r Resource, keys []string) ([]Setting, error) {
	settings, err := c.settings(ctx, r)
	missing := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		return slices.ContainsFunc(settings, func(s Setting) bool { return s.Key == key })
	})
	if err != nil || len(missing) == 0 {
		return settings, err
	}
	named, err := c.settings(ctx, r, missing...)
	settings = append(settings, named...)
	slices.SortFunc(settings, func(a, b Setting) int { return cmp.Compare(a.Key, b.Key) })
	return slices.CompactFunc(settings, func(a, b Setting) bool { return a.Key == b.Key }), err
}

// settings describes a resource, in the order of the keys. kadm can neither name keys nor tell
// which are read-only.
func (c *Client) settings(ctx context.Context, r Resource, keys ...string) ([]Setting, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: r.kind, ResourceName: r.name, ConfigNames: keys}}
	response, err := request.RequestWith(ctx, c.requestor(ctx, r))
	if err != nil || len(response.Resources) != 1 {
		return nil, cmp.Or(err, ErrNoAnswer)
	}
	return settingsOf(r, response.Resources[0])
}

func settingsOf(r Resource, resource kmsg.DescribeConfigsResponseResource) ([]Setting, error) {
	if err := errorOf(resource.ErrorCode, resource.ErrorMessage); err != nil {
		return nil, err
	}
	settings := make([]Setting, len(resource.Configs))
	for i, entry := range resource.Configs {
		source := cmp.Or(sources[entry.Source], entry.Source.String())
		settings[i] = Setting{entry.Name, entry.Value, source, entry.IsSensitive, entry.ReadOnly, entry.Source == r.source()}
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
	var warnings []string
	switch r.kind {
	case kmsg.ConfigResourceTypeTopic:
		warnings = c.LossWarnings(ctx, map[string]TopicEdit{r.name: {ConfigEdit: edit}})[r.name]
	case kmsg.ConfigResourceTypeBroker:
		warnings = c.inheritedLossWarnings(ctx, r, edit)
	default: // no setting of a group or a logger deletes records
	}
	o := c.editConfig(ctx, r, edit, dryRun)
	if o.Error == "" {
		o.Warnings = warnings
	}
	return o
}

// editConfig is AlterConfig without the warnings.
func (c *Client) editConfig(ctx context.Context, r Resource, edit ConfigEdit, dryRun bool) Outcome {
	o := Outcome{Name: r.String(), Action: Unchanged}
	if len(edit.Set)+len(edit.Unset) == 0 {
		return o
	}
	before, err := c.settingsWith(ctx, r, slices.AppendSeq(slices.Clone(edit.Unset), maps.Keys(edit.Set)))
	if err == nil {
		err = c.checkKnown(ctx, r, before, withoutTopicKeys(r, edit.Unset))
	}
	if err == nil {
		// The request is sent even if nothing seems to change: a broker's view may be behind.
		err = c.alterConfig(ctx, r, edit, dryRun)
	}
	if o.Changes = edit.changes(r, before); len(o.Changes) > 0 || err != nil {
		o.Action = Altered
	}
	o.finish(dryRun, err)
	return o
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

// alterConfig does not use kadm, whose methods differ by the kind of resource.
func (c *Client) alterConfig(ctx context.Context, r Resource, edit ConfigEdit, validateOnly bool) error {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: r.kind, ResourceName: r.name}
	for key, value := range edit.Set {
		resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpSet, Value: &value})
	}
	for _, key := range unique(edit.Unset) {
		resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpDelete})
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.ValidateOnly, request.Resources = validateOnly, append(request.Resources, resource)
	response, err := request.RequestWith(ctx, c.requestor(ctx, r))
	if err != nil || len(response.Resources) != 1 {
		return cmp.Or(err, ErrNoAnswer)
	}
	return errorOf(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage)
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
		case old.Sensitive || !known && secretKey.MatchString(key):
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

// secretKey matches the keys of Kafka's type PASSWORD, for keys that a broker does not describe
// before they are set.
var secretKey = regexp.MustCompile(`password|secret|jaas\.config|\.key$|certificate`)
