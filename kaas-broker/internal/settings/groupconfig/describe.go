package groupconfig

import (
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// Describe answers DescribeConfigs for a group with these own settings: the keys in alphabetical
// order. As in Kafka, an own value is shown as it is stored, also if the broker's bounds clamp it.
func Describe(broker config.Values, own map[string]string) []configdef.Entry {
	entries := make([]configdef.Entry, 0, len(keys))
	for _, key := range allKeys {
		var synonyms []configdef.Synonym
		if text, set := own[key.Name]; set {
			synonyms = append(synonyms, configdef.Synonym{Name: key.Name, Value: &text, Source: configdef.SourceDynamicGroup})
		} else if isInternal(key.Name) {
			continue
		}
		if key.Broker != "" {
			synonyms = append(synonyms, broker.Synonyms(key.Broker)...)
		} else {
			synonyms = append(synonyms, configdef.Synonym{Name: key.Name, Value: &key.Default, Source: configdef.SourceDefault})
		}
		entries = append(entries, configdef.Entry{
			Name: key.Name, Type: key.Type, Doc: key.Doc, Value: synonyms[0].Value, Source: synonyms[0].Source, Synonyms: synonyms,
		})
	}
	return entries
}
