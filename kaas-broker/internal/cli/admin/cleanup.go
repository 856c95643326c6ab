package admin

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// cleanupKeys are the topic settings that decide which records retention and compaction remove.
var cleanupKeys = []string{
	"cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms", "message.timestamp.type",
	topicconfig.CleanupPaused, topicconfig.RemoteStorageEnable, topicconfig.LocalRetentionMs, topicconfig.LocalRetentionBytes,
}

// brokerCleanupKeys returns the broker settings that are the defaults of these topic settings.
func brokerCleanupKeys(topicKeys []string) (keys []string) {
	for _, name := range topicKeys {
		if key, _ := topicconfig.Lookup(name); key.Broker != "" {
			keys = append(keys, config.Chain(key.Broker)...)
		}
	}
	return keys
}

// IsCleanupDefault reports whether a broker setting decides which records topics lose.
func IsCleanupDefault(key string) bool { return slices.Contains(brokerCleanupKeys(cleanupKeys), key) }

// touches reports whether the edit sets or removes one of the keys.
func (e ConfigEdit) touches(keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool {
		_, set := e.Set[key]
		return set || slices.Contains(e.Unset, key)
	})
}

// cleanupSettings are the cleanupKeys of one topic.
type cleanupSettings struct {
	effective, overrides map[string]string
	err                  error
}

// Cleanup returns a topic's configuration. Only the fields about retention, compaction and the type
// of timestamps are those of the topic.
func (c *Client) Cleanup(ctx context.Context, topic string) (topicconfig.Effective, error) {
	s := c.describeCleanup(ctx, []string{topic})[topic]
	return resolve(config.Values{}, s.effective), s.err
}

// resolve leaves out invalid values, which the broker refuses with a better message.
func resolve(broker config.Values, overrides map[string]string) topicconfig.Effective {
	effective, _ := topicconfig.Resolve(broker, overrides)
	return effective
}

// describeCleanup asks for all topics in one request, and returns an entry for each.
func (c *Client) describeCleanup(ctx context.Context, topics []string) map[string]cleanupSettings {
	all := make(map[string]cleanupSettings, len(topics))
	for r, d := range c.describeConfigs(ctx, topicResources(topics), cleanupKeys) {
		effective := map[string]string{}
		for _, s := range d.settings {
			if s.Value != nil {
				effective[s.Key] = *s.Value
			}
		}
		all[r.name] = cleanupSettings{effective, overrides(d.settings), d.err}
	}
	return all
}

// brokerDefaults are one broker's defaults of the cleanupKeys, by the place where they are set.
type brokerDefaults struct {
	static config.Values
	// own are the dynamic settings of this broker, and common those of all brokers.
	own, common map[string]string
}

func (d brokerDefaults) values() config.Values { return d.static.Under(d.own, d.common) }

// after returns the defaults after an edit of this broker or of all brokers.
func (d brokerDefaults) after(r Resource, edit ConfigEdit) brokerDefaults {
	if r == BrokerResource("") {
		d.common = edit.applyTo(d.common)
	} else {
		d.own = edit.applyTo(d.own)
	}
	return d
}

// CleanupDefaults returns one broker's defaults for the retention and compaction of topics.
func (c *Client) CleanupDefaults(ctx context.Context) (config.Values, error) {
	broker, err := c.FirstBroker(ctx)
	if err != nil {
		return config.Values{}, err
	}
	d, err := c.describeDefaults(ctx, broker)
	return d.values(), err
}

var errDefaultsDenied = errors.New("the brokers' defaults need DescribeConfigs on the cluster")

// describeDefaults asks a broker, because the synonyms of a topic's retention.ms leave out
// log.retention.hours and log.retention.minutes.
func (c *Client) describeDefaults(ctx context.Context, broker Resource) (brokerDefaults, error) {
	d := brokerDefaults{own: map[string]string{}, common: map[string]string{}}
	// Asking without the ACL would put a denial into the audit log.
	if clusterDenies(ctx, c.raw, kmsg.ACLOperationDescribeConfigs) {
		return d, errDefaultsDenied
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.IncludeSynonyms = true
	request.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: broker.kind, ResourceName: broker.name, ConfigNames: brokerCleanupKeys(cleanupKeys)},
	}
	response, err := request.RequestWith(ctx, c.requestor(ctx, broker))
	if err != nil || len(response.Resources) != 1 {
		return d, cmp.Or(err, ErrNoAnswer)
	}
	resource := response.Resources[0]
	if err := errorOf(resource.ErrorCode, resource.ErrorMessage); err != nil {
		return d, err
	}
	static := map[string]string{}
	places := map[kmsg.ConfigSource]map[string]string{
		kmsg.ConfigSourceDynamicBrokerConfig: d.own, kmsg.ConfigSourceDynamicDefaultBrokerConfig: d.common, kmsg.ConfigSourceStaticBrokerConfig: static,
	}
	for _, entry := range resource.Configs {
		for _, synonym := range entry.ConfigSynonyms {
			if place := places[synonym.Source]; place != nil && synonym.Value != nil {
				place[synonym.Name] = *synonym.Value
			}
		}
	}
	d.static, err = staticValues(static)
	return d, err
}

func staticValues(settings map[string]string) (config.Values, error) {
	var in config.Input
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		in.Args = append(in.Args, "--override", key+"="+settings[key])
	}
	loaded, err := config.Load(in)
	if err != nil {
		return config.Values{}, err
	}
	return loaded.Values, nil
}
