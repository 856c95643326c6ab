package config

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// Earlier releases accepted any dynamic value of NewerKeys, and stored the key without the value.
// They also stored any number for log.local.retention.*. Such a setting is inert: it has no effect,
// but it is described, so that tools can delete it.

// mayBeInert reports whether a dynamic value of the key is accepted although it cannot apply, as by
// Kafka 3.7, which does not know the key. That excludes the keys whose valid dynamic values take effect.
func mayBeInert(name string) bool {
	if !isNewer(name) {
		return false
	}
	key, _ := find(name)
	return !key.Served || !key.Dynamic || name == keyCordoned
}

// storedUnchecked reports whether earlier releases stored values of the key that are invalid today.
func storedUnchecked(name string) bool {
	return hasKey(consumerKeys, name) || hasKey(remoteKeys, name) || isNewer(name) && name != keyMaxDecompressed
}

// inertNames lists the stored settings that earlier releases accepted and that are not parsed.
func inertNames(stored map[string]string, parsed map[string]configdef.Value) (names []string) {
	for name := range stored {
		if _, applies := parsed[name]; !applies && storedUnchecked(name) {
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
