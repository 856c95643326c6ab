package topicconfig

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// Describe answers DescribeConfigs for a topic with these own values: all keys in alphabetical
// order when names is empty, names that do not exist left out. Own values that are not valid count
// as not set. Keys that Kafka 3.7 does not have are shown only where the topic or the broker sets
// them, or if they are asked for, so that tools find what they know.
//
// As in Kafka, a topic key whose default comes from the minutes or hours of a broker key shows that
// value with source DEFAULT_CONFIG and without synonyms.
func Describe(broker config.Values, overrides map[string]string, names []string) []configdef.Entry {
	return NewDescriber(broker).Describe(overrides, names)
}

// Describer is Describe for many topics: it resolves each of the broker's defaults once. It is not
// safe for concurrent use. Its entries share memory, and must not be changed.
type Describer struct {
	broker   config.Values
	defaults []configdef.Entry // by the index in allKeys; without a name until it is resolved

	// Topics with similar names tend to have the same settings, so the last result is kept.
	lastOverrides map[string]string
	lastNames     []string
	last          []configdef.Entry
}

// NewDescriber returns a Describer for the topics of a broker with these values.
func NewDescriber(broker config.Values) *Describer {
	return &Describer{broker: broker, defaults: make([]configdef.Entry, len(allKeys))}
}

// Describe is the function Describe for one of the topics. It returns the same slice as the last call
// if the arguments are equal, so these must not be changed either.
func (d *Describer) Describe(overrides map[string]string, names []string) []configdef.Entry {
	if d.last == nil || !maps.Equal(overrides, d.lastOverrides) || !slices.Equal(names, d.lastNames) {
		d.lastOverrides, d.lastNames = overrides, names
		d.last = d.resolve(overrides, names)
	}
	return d.last
}

func (d *Describer) resolve(overrides map[string]string, names []string) []configdef.Entry {
	own, _ := parseAll(overrides)
	names = slices.Sorted(slices.Values(names)) // a client may send very many
	entries := make([]configdef.Entry, 0, min(cmp.Or(len(names), len(allKeys)), len(allKeys)))
	for i := range allKeys {
		name := allKeys[i].Name
		if _, asked := slices.BinarySearch(names, name); !asked && len(names) > 0 {
			continue
		}
		entry := d.entry(i, own)
		if len(names) > 0 || entry.Source != configdef.SourceDefault || isInKafka37(name) {
			entries = append(entries, entry)
		}
	}
	return entries
}

func isInKafka37(name string) bool { return !strings.HasPrefix(name, "kaas.") && !isNewer(name) }

func (d *Describer) entry(index int, own map[string]configdef.Value) configdef.Entry {
	if _, isSet := own[allKeys[index].Name]; isSet {
		return resolver{broker: d.broker, own: own}.entry(allKeys[index])
	}
	if d.defaults[index].Name == "" {
		d.defaults[index] = resolver{broker: d.broker}.entry(allKeys[index])
	}
	return d.defaults[index]
}

func (r resolver) entry(key Key) configdef.Entry {
	text := r.value(key.Name).Text()
	entry := configdef.Entry{
		Name: key.Name, Value: &text, Type: key.Type, Sensitive: key.Sensitive(), Doc: key.Doc,
		Source: configdef.SourceDefault,
	}
	if _, ok := r.own[key.Name]; ok {
		entry.Synonyms = []configdef.Synonym{{Name: key.Name, Value: &text, Source: configdef.SourceDynamicTopic}}
	} else if key.NoDefault {
		entry.Value = nil
	}
	if key.Broker != "" {
		entry.Synonyms = append(entry.Synonyms, r.broker.Synonyms(key.Broker)...)
	}
	if len(entry.Synonyms) > 0 {
		entry.Source = entry.Synonyms[0].Source
	}
	return entry
}
