package mirror

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// clientSettings are the broker settings that clients notice, besides the defaults of topics.
var clientSettings = []string{
	"auto.create.topics.enable", "delete.topic.enable", "num.partitions", "fetch.max.bytes", "socket.request.max.bytes",
	"offsets.retention.minutes", "offset.metadata.max.bytes",
	"transaction.max.timeout.ms", "transactional.id.expiration.ms", "producer.id.expiration.ms",
	"group.min.session.timeout.ms", "group.max.session.timeout.ms", "group.max.size", "group.consumer.session.timeout.ms",
	"group.share.delivery.count.limit", "group.share.record.lock.duration.ms", "group.share.max.size",
	"errors.deadletterqueue.auto.create.topics.enable", "errors.deadletterqueue.topic.name.prefix",
	"connections.max.idle.ms", "connections.max.reauth.ms", "ssl.principal.mapping.rules",
}

// pluginSettings name Java classes that change what clients may do.
var pluginSettings = []string{
	authorizerClass, "principal.builder.class", "create.topic.policy.class.name", "alter.config.policy.class.name", "client.quota.callback.class",
}

// coarseSettings stand in for a broker setting in milliseconds that is not set, the first one first.
var coarseSettings = []struct {
	name, replaces string
	unit           time.Duration
}{
	{"log.retention.minutes", "log.retention.ms", time.Minute},
	{"log.retention.hours", "log.retention.ms", time.Hour},
	{"log.roll.hours", "log.roll.ms", time.Hour},
}

// brokerSettings has nil for a setting without a value, or with a hidden one.
type brokerSettings map[string]*string

func (s brokerSettings) text(name string) string { return *cmp.Or(s[name], new("")) }

func (c *checker) checkBrokerSettings(ctx context.Context) error {
	theirs, err := c.readBrokerSettings(ctx)
	if err != nil {
		return err
	}
	for _, key := range topicconfig.Keys() {
		if value := theirs[key.Broker]; value != nil && metastore.IsCopied(key.Name) {
			c.compareDefault(key.Name, *value)
		}
	}
	for _, name := range clientSettings {
		if ours := c.setting(name); theirs[name] != nil && *theirs[name] != ours {
			c.warn(adminapi.BrokerSetting, fmt.Sprintf("the broker setting %s is %.200s on the source, and %s here", name, *theirs[name], ours),
				"if clients rely on it, set it in the configuration of these brokers")
		}
	}
	for _, name := range pluginSettings {
		if class := theirs.text(name); class != "" && !strings.HasPrefix(strings.TrimPrefix(class, "org.apache."), "kafka.") {
			c.warn(adminapi.BrokerSetting, fmt.Sprintf("the source has the plugin %s=%.200s, which kaas cannot run", name, class),
				"replace it with ACLs, quotas or principal mapping rules")
		}
	}
	c.checkAuthorizer(theirs)
	return nil
}

// readBrokerSettings asks the source's broker with the lowest id.
func (c *checker) readBrokerSettings(ctx context.Context) (brokerSettings, error) {
	id := slices.Min(slices.Collect(maps.Keys(c.listing.brokers)))
	names := slices.Concat(clientSettings, pluginSettings, []string{allowEveryone, superUsers})
	for _, key := range topicconfig.Keys() {
		names = append(names, key.Broker)
	}
	for _, coarse := range coarseSettings {
		names = append(names, coarse.name)
	}
	response, err := ask[*kmsg.DescribeConfigsResponse](ctx, c.remote, &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(id)), ConfigNames: without(names, []string{""})},
	}})
	if err != nil || len(response.Resources) != 1 {
		return nil, cmp.Or(err, source.ErrMalformed)
	}
	settings := brokerSettings{}
	for _, entry := range response.Resources[0].Configs {
		settings[entry.Name] = entry.Value
	}
	for _, coarse := range coarseSettings {
		if n, err := strconv.ParseInt(settings.text(coarse.name), 10, 32); err == nil && settings[coarse.replaces] == nil {
			settings[coarse.replaces] = new(strconv.FormatInt(max(n*coarse.unit.Milliseconds(), -1), 10))
		}
	}
	return settings, source.ErrorFor(response.Resources[0].ErrorCode)
}

// setting returns a broker setting of this cluster, or "".
func (c *checker) setting(name string) string {
	if value, set := c.Settings().Lookup(name); set {
		return value.Text()
	}
	return ""
}

// compareDefault takes the source's default of a topic setting, and the topics that have copied it.
func (c *checker) compareDefault(name, theirs string, topics ...string) {
	for _, key := range topicconfig.Keys() {
		if ours := c.defaults[name]; key.Name == name && ours != theirs {
			c.warn(adminapi.DefaultDiffers, fmt.Sprintf("the default of %s is %.200s on the source, and %s here", name, theirs, ours),
				"mirrored topics keep the source's value; for new topics, set "+cmp.Or(key.Broker, name)+" with kaas config set", topics...)
		}
	}
}
