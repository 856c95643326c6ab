package api

// DescribeConfigs, key 32, v0-v4 (KIP-226: sources and synonyms from v1, KIP-569: types and
// documentation from v3).
//
// A topic returns Kafka's 31 topic keys. A broker returns Kafka's 285 broker keys and any other
// dynamic settings. A group returns Kafka 4.4.0's 21 group keys, whether it exists or not. A null
// or empty list of names means all, and unknown names are left out. The broker "" means the
// cluster-wide dynamic defaults. As in Kafka, v0 never marks a value as the default.
//
// Deviations:
//   - Topic and broker keys that came after Kafka 3.7 are returned only if they are set or named.
//   - An unknown resource type fails alone (Kafka fails the whole request).
//   - Asked about another broker, a broker returns that broker's dynamic settings (Kafka refuses).
//   - The loggers are those of kaas.
//   - If a request repeats a resource very often, the further repetitions are refused.
//   - kaas's own broker keys are returned if they are named, or all of them for the name "kaas.*".
// A request without resources may carry one of kaas's own operations in a tagged field.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/memo"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// maxRepeats bounds how many repeated resources of a request are described: a few bytes of request
// could cause 100 KB of response.
const maxRepeats = 100

// These are the approximate response sizes of one setting's parts.
const (
	settingBytes       = 80
	synonymsBytes      = 80
	documentationBytes = 140
)

// configBytes is the approximate response size of one setting, with the parts that the request asks for.
func configBytes(request *kmsg.DescribeConfigsRequest) int {
	size := settingBytes
	if request.IncludeSynonyms {
		size += synonymsBytes
	}
	if request.IncludeDocumentation {
		size += documentationBytes
	}
	return size
}

func (h *Handlers) describeConfigs(ctx context.Context, r *protocol.Request, request *kmsg.DescribeConfigsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeConfigsResponse](request)
	if err := countAnswer(ctx, r, h.sizeOfConfigs(request)); err != nil {
		return nil, err
	}
	view := configView{topics: h.Catalog.Snapshot(), values: h.values()}
	view.describer = topicconfig.NewDescriber(view.values)
	response.Resources = make([]kmsg.DescribeConfigsResponseResource, 0, len(request.Resources))
	// Topics with the same settings share their rows.
	var configs memo.Last[memo.Identity[configdef.Entry], []kmsg.DescribeConfigsResponseResourceConfig]
	seen, repeats := map[configResource]bool{}, 0
	for _, wanted := range request.Resources {
		resource := configResource{wanted.ResourceType, wanted.ResourceName}
		if seen[resource] {
			repeats++
		}
		seen[resource] = true
		row := kmsg.NewDescribeConfigsResponseResource()
		row.ResourceType, row.ResourceName, row.ErrorMessage = wanted.ResourceType, wanted.ResourceName, new(string)
		entries, err := h.configEntries(r.Conn, view, resource, wanted.ConfigNames)
		if repeats > maxRepeats {
			entries, err = nil, refuse(kerr.InvalidRequest, "the request repeats too many resources")
		}
		if err != nil {
			row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "resource "+wanted.ResourceName, err)
		}
		row.Configs = configs.Get(memo.IdentityOf(entries), func() []kmsg.DescribeConfigsResponseResourceConfig {
			rows := make([]kmsg.DescribeConfigsResponseResourceConfig, len(entries))
			for i := range entries {
				rows[i] = describedConfig(request, &entries[i])
			}
			return rows
		})
		response.Resources = append(response.Resources, row)
	}
	return response, ctx.Err()
}

// sizeOfConfigs estimates the response size: each resource once, and the allowed repeats.
func (h *Handlers) sizeOfConfigs(request *kmsg.DescribeConfigsRequest) int {
	snapshot, size := h.Catalog.Snapshot(), 0
	loggers, topicKeys := len(h.Levels.Names()), len(topicconfig.Keys())
	seen, repeats := map[configResource]bool{}, 0
	for _, wanted := range request.Resources {
		resource := configResource{wanted.ResourceType, wanted.ResourceName}
		if seen[resource] {
			repeats++
		}
		seen[resource] = true
		if repeats > maxRepeats {
			return size
		}
		keys := loggers
		if topic, known := snapshot.ByName(resource.name); known && resource.kind == kmsg.ConfigResourceTypeTopic {
			keys = topicKeys
			for _, value := range topic.Overrides {
				size += 2 * len(value) // as the value and as a synonym
			}
		} else if resource.kind == kmsg.ConfigResourceTypeTopic {
			keys = 1 // An unknown topic gets only an error.
		} else if resource.kind == kmsg.ConfigResourceTypeGroupConfig {
			keys = len(groupconfig.Keys())
		} else if resource.kind == kmsg.ConfigResourceTypeBroker {
			keys = len(config.Keys())
			for _, value := range h.Policies.Current().Settings[settingsKey(resource.name)] {
				size += 2 * len(value)
			}
		}
		if names := len(wanted.ConfigNames); names > 0 && !slices.Contains(wanted.ConfigNames, "kaas.*") {
			keys = min(keys, names)
		}
		size += configBytes(request) * keys
	}
	return size
}

// configView is the state that one response describes.
type configView struct {
	topics    *catalog.Snapshot
	values    config.Values // of this broker
	describer *topicconfig.Describer
}

func (h *Handlers) configEntries(conn *protocol.Conn, view configView, resource configResource, names []string) ([]configdef.Entry, error) {
	if err := h.checkResource(resource); err != nil {
		return nil, err
	}
	if err := h.mayConfig(conn, auth.DescribeConfigs, resource); err != nil {
		return nil, err
	}
	switch resource.kind {
	case kmsg.ConfigResourceTypeTopic:
		topic, err := findTopic(view.topics, resource.name)
		if err != nil {
			return nil, err
		}
		return view.describer.Describe(topic.Overrides, names), nil
	case kmsg.ConfigResourceTypeGroupConfig:
		return only(groupconfig.Describe(view.values, h.Policies.Current().Groups[resource.name]), names), nil
	case kmsg.ConfigResourceTypeBrokerLogger:
		return only(h.levelEntries(), names), nil
	case kmsg.ConfigResourceTypeClientMetrics:
		return only(brokerconfig.DescribeSubscription(h.Policies.Current().Subscriptions[resource.name]), names), nil
	default:
		return h.brokerEntries(view.values, resource.name, names), nil
	}
}

func (h *Handlers) brokerEntries(values config.Values, name string, names []string) []configdef.Entry {
	if name == policy.AllBrokers {
		return only(values.DescribeCommon(), names)
	}
	if id, _ := brokerID(name); id != h.Broker.NodeID {
		return only(valuesUnder(config.Values{}, h.Policies.Current(), id).DescribeChanged(), names)
	}
	return values.Describe(names)
}

// only keeps the entries with these names, or all if names is empty. There may be far more names
// than entries.
func only(entries []configdef.Entry, names []string) []configdef.Entry {
	if len(names) == 0 {
		return entries
	}
	wanted := make(map[string]bool, len(entries))
	for _, entry := range entries {
		wanted[entry.Name] = false
	}
	for _, name := range names {
		if _, exists := wanted[name]; exists {
			wanted[name] = true
		}
	}
	return slices.DeleteFunc(entries, func(e configdef.Entry) bool { return !wanted[e.Name] })
}

// describedConfig leaves out what the client did not request. The encoder leaves out the fields
// that the version lacks.
func describedConfig(request *kmsg.DescribeConfigsRequest, entry *configdef.Entry) kmsg.DescribeConfigsResponseResourceConfig {
	row := kmsg.NewDescribeConfigsResponseResourceConfig()
	row.Name, row.Value, row.ReadOnly, row.IsSensitive = entry.Name, entry.Value, entry.ReadOnly, entry.Sensitive
	row.Source, row.ConfigType = kmsg.ConfigSource(entry.Source), kmsg.ConfigType(entry.Type)
	switch {
	case request.IncludeDocumentation:
		row.Documentation = &entry.Doc
	case entry.Source == configdef.SourceBrokerLogger || entry.Source == configdef.SourceClientMetrics:
		row.Documentation = new(string) // as Kafka
	}
	if !request.IncludeSynonyms {
		return row
	}
	for _, synonym := range entry.Synonyms {
		s := kmsg.NewDescribeConfigsResponseResourceConfigConfigSynonym()
		s.Name, s.Value, s.Source = synonym.Name, synonym.Value, kmsg.ConfigSource(synonym.Source)
		row.ConfigSynonyms = append(row.ConfigSynonyms, s)
	}
	return row
}
