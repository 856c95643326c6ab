package config

import (
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// Values are the broker keys of a process: the configured values and the defaults. The zero value
// has only defaults. Copies share their content.
type Values struct {
	given map[string]configdef.Value // set at startup
	// Dynamic settings, for this broker and for all brokers: see Under.
	own, common map[string]configdef.Value
	// The names of further such settings, which have no effect: see inertNames.
	inertOwn, inertCommon []string
}

// places are where a value can be set, the strongest first.
func (v Values) places() [3]place {
	return [3]place{
		{v.own, configdef.SourceDynamicBroker}, {v.common, configdef.SourceDynamicDefaultBroker}, {v.given, configdef.SourceStaticBroker},
	}
}

type place struct {
	values map[string]configdef.Value
	source configdef.Source
}

// Lookup returns the effective value of the key: the one that was set, else the default. It returns
// false for null and for keys that do not exist.
func (v Values) Lookup(name string) (configdef.Value, bool) {
	for _, place := range v.places() {
		if value, ok := place.values[name]; ok {
			return value, true
		}
	}
	key, ok := find(name)
	if !ok || key.NoDefault {
		return configdef.Value{}, false
	}
	value, err := key.Parse(key.Default)
	return value, err == nil
}

// Set reports whether the key was set by a flag, a variable or the file.
func (v Values) Set(name string) bool {
	_, ok := v.given[name]
	return ok
}

// setAnywhere reports whether the key was set at the start or while the broker runs.
func (v Values) setAnywhere(name string) bool {
	places := v.places()
	_, inert := v.inertEntry(name)
	return inert || slices.ContainsFunc(places[:], func(p place) bool {
		_, set := p.values[name]
		return set
	})
}

// value returns the effective value of a key that has a default.
func (v Values) value(name string) configdef.Value {
	value, _ := v.Lookup(name)
	return value
}

// Synonyms returns the sources of a broker key's value in Kafka's order of precedence: by place,
// and within each place by the key's chain. The list begins at the key's own first entry. It is
// empty for a key that is neither set nor has a default, even if a related key determines its
// value.
func (v Values) Synonyms(name string) []configdef.Synonym {
	var synonyms []configdef.Synonym
	chain := Chain(name)
	for _, place := range v.places() {
		for _, member := range chain {
			if value, ok := place.values[member]; ok {
				key, _ := FindRunning(member)
				synonyms = append(synonyms, synonym(key, value.Text(), place.source))
			}
		}
	}
	for _, member := range chain {
		if key, known := find(member); known && !key.NoDefault {
			synonyms = append(synonyms, synonym(key, key.Default, configdef.SourceDefault))
		}
	}
	own := slices.IndexFunc(synonyms, func(s configdef.Synonym) bool { return s.Name == name })
	if own < 0 {
		return nil
	}
	return synonyms[own:]
}

func synonym(key Key, text string, source configdef.Source) configdef.Synonym {
	return configdef.Synonym{Name: key.Name, Source: source, Value: shown(key, text)}
}

// shown is a value as DescribeConfigs returns it, nil for a secret. The parameters of the remote
// store's URL are hidden, because its endpoint may contain a credential.
func shown(key Key, text string) *string {
	if key.Sensitive() {
		return nil
	}
	if location, _, found := strings.Cut(text, "?"); found && key.Name == keyRemoteURL {
		text = location + "?[hidden]"
	}
	return &text
}

// Describe answers DescribeConfigs for this broker. It lists Kafka's keys in alphabetical order,
// then the named volumes, if any, and the other dynamic settings. An empty names selects all, and
// unknown names are left out. NewerKeys are shown only if they are set or requested. The other keys
// that begin with "kaas." must be requested by name or by "kaas.*", so that Kafka's tools list
// Kafka's keys.
func (v Values) Describe(names []string) []configdef.Entry {
	names = slices.Sorted(slices.Values(names)) // a client may send very many
	asked := func(name string) bool {
		_, found := slices.BinarySearch(names, name)
		_, allOwn := slices.BinarySearch(names, "kaas.*")
		return found || allOwn && strings.HasPrefix(name, "kaas.")
	}
	newer := slices.DeleteFunc(NewerKeys(), func(key Key) bool { return !v.setAnywhere(key.Name) && !asked(key.Name) })
	keys := sorted([][]Key{Keys(), newer})
	for _, key := range ownKeys {
		switch {
		case key.Name == keyAllowUnruled && v.Set(key.Name) && asked(key.Name), // for kaas mirror check
			strings.HasPrefix(key.Name, "kaas.") && asked(key.Name),
			slices.Contains([]string{keyVolumes, keyValidation, keyFaultHistory, keyCommitQueue}, key.Name) && v.setAnywhere(key.Name):
			keys = append(keys, key)
		}
	}
	for _, name := range v.changed() {
		if _, known := find(name); !known {
			key, _ := FindRunning(name)
			keys = append(keys, key)
		}
	}
	var entries []configdef.Entry
	for _, key := range keys {
		if len(names) == 0 || asked(key.Name) {
			entries = append(entries, v.entry(key))
		}
	}
	return entries
}

func (v Values) entry(key Key) configdef.Entry {
	if entry, inert := v.inertEntry(key.Name); inert {
		return entry
	}
	known, isKafkas := find(key.Name) // dynamic-only keys are shown as read-only, as in Kafka
	entry := configdef.Entry{
		Name: key.Name, Type: key.Type, Doc: key.Doc, ReadOnly: !isKafkas || !known.Dynamic, Sensitive: key.Sensitive(),
		Source: configdef.SourceDefault, Synonyms: v.Synonyms(key.Name),
	}
	if key.Dynamic && readAtStart(key.Name) {
		entry.ReadOnly = true
		entry.Doc += " kaas reads it only when it starts."
	}
	if value, ok := v.Lookup(key.Name); ok {
		entry.Value = shown(key, value.Text())
	}
	if len(entry.Synonyms) > 0 {
		entry.Source = entry.Synonyms[0].Source
	}
	return entry
}
