package admin

import (
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// CompareValues returns the changes that turn one set of overrides into another, in the order of the
// keys. It compares values as Kafka reads them: "compact, delete" is "compact,delete".
func CompareValues(from, to map[string]string, typeOf func(key string) configdef.Type) (changes []Change) {
	for _, key := range unique(slices.AppendSeq(slices.Collect(maps.Keys(from)), maps.Keys(to))) {
		change := Change{Key: key}
		if value, has := from[key]; has {
			change.From = &value
		}
		if value, has := to[key]; has {
			change.To = &value
		}
		if change.From == nil || change.To == nil || from[key] != to[key] && !sameValue(typeOf(key), from[key], to[key]) {
			changes = append(changes, change)
		}
	}
	return changes
}

func sameValue(kind configdef.Type, a, b string) bool {
	definition := configdef.Definition{Type: kind}
	first, err := definition.Parse(a)
	if err != nil {
		return false
	}
	second, err := definition.Parse(b)
	return err == nil && first.Text() == second.Text()
}

// IsPermanent recognizes the dynamic setting that Apache Kafka 4 gives itself, and refuses to remove
// while it has eligible leader replicas (KIP-966).
func IsPermanent(subject manifest.Subject, key string) bool {
	return subject.Broker == manifest.AllBrokers && key == "min.insync.replicas"
}
