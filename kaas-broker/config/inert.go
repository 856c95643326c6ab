package config

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// Earlier releases accepted any dynamic value of NewerKeys, and stored the key without the value.
// Such a setting is inert: it has no effect, but it is described, so that tools can delete it.

// mayBeInert reports whether a dynamic value of the key is accepted although it cannot apply. That
// excludes the keys whose valid dynamic values take effect.
func mayBeInert(name string) bool {
	key, _ := find(name)
	takesEffect := key.Served && key.Dynamic && name != keyCordoned
	return isNewer(name) && !takesEffect
}

// inertNames lists the stored settings of NewerKeys that are not among the parsed ones.
func inertNames(stored map[string]string, parsed map[string]configdef.Value) (names []string) {
	for name := range stored {
		if _, applies := parsed[name]; !applies && isNewer(name) {
			names = append(names, name)
		}
	}
	return names
}

// inertEntry describes the key if its strongest dynamic setting is inert. As in Kafka 3.7, which
// does not know the key, it is shown as a secret.
func (v Values) inertEntry(name string) (entry configdef.Entry, inert bool) {
	source := configdef.SourceDynamicBroker
	if !slices.Contains(v.inertOwn, name) {
		if _, overridden := v.own[name]; overridden || !slices.Contains(v.inertCommon, name) {
			return configdef.Entry{}, false
		}
		source = configdef.SourceDynamicDefaultBroker
	}
	return configdef.Entry{
		Name: name, Type: configdef.TypeUnknown, ReadOnly: true, Sensitive: true, Source: source,
		Synonyms: []configdef.Synonym{{Name: name, Source: source}},
	}, true
}
