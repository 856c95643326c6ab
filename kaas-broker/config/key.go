package config

import (
	"slices"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// Key is one property that a broker may be given.
type Key struct {
	configdef.Definition
	// Dynamic is true for the keys that Kafka can change while a broker runs (KIP-226).
	Dynamic bool
	// Served is true when the key means something in kaas; setting another one is answered with a
	// warning.
	Served bool
}

const (
	static  = false
	dynamic = true
	// null stands for a default that is null.
	null = "\x00"
)

const ignoredDoc = "Accepted so that a configuration written for Kafka starts; it has no effect in kaas."

// served is a row for a key that means something here; check may be nil.
func served(name string, t configdef.Type, fallback string, isDynamic bool, check configdef.Check, doc string) Key {
	key := row(name, t, fallback, isDynamic)
	key.Served, key.Check, key.Doc = true, check, doc
	return key
}

// counted gives an ignored key the check that its number is at least 1.
func counted(key Key) Key {
	key.Check = configdef.AtLeast(1)
	return key
}

// ignored is a row for a key that Kafka knows and kaas has no use for.
func ignored(name string, t configdef.Type, fallback string, isDynamic bool) Key {
	key := row(name, t, fallback, isDynamic)
	key.Doc = ignoredDoc
	return key
}

func row(name string, t configdef.Type, fallback string, isDynamic bool) Key {
	key := Key{Definition: configdef.Definition{Name: name, Type: t, Default: fallback}, Dynamic: isDynamic}
	if fallback == null {
		key.Default, key.NoDefault = "", true
	}
	return key
}

// tables are Kafka's keys, by subject.
var tables = [][]Key{
	logKeys, networkKeys, brokerKeys, coordinatorKeys, consumerKeys, replicationKeys, securityKeys, saslKeys, remoteKeys, zookeeperKeys,
}

// newerTables are the keys that Kafka has added between 3.7.2 and 4.4.0.
var newerTables = [][]Key{newerKeys, newerConsumerKeys, shareKeys, streamsKeys}

var allTables = slices.Concat(tables, newerTables, [][]Key{ownKeys})

// Keys returns Kafka 3.7.2's broker keys in alphabetical order, a fresh copy.
func Keys() []Key { return sorted(tables) }

// NewerKeys returns the broker keys that Kafka 4.4.0 has and 3.7.2 lacks, in alphabetical order, a
// fresh copy. Those about SASL and config providers, Kafka's internal ones, and some of features
// that kaas lacks are left out.
func NewerKeys() []Key { return sorted(newerTables) }

func isNewer(name string) bool {
	return slices.ContainsFunc(newerTables, func(table []Key) bool { return hasKey(table, name) })
}

func hasKey(table []Key, name string) bool {
	return slices.ContainsFunc(table, func(key Key) bool { return key.Name == name })
}

func sorted(tables [][]Key) []Key {
	keys := slices.Concat(tables...)
	slices.SortFunc(keys, func(a, b Key) int { return strings.Compare(a.Name, b.Name) })
	return keys
}

// find returns one of Kafka's keys or of kaas's own.
func find(name string) (Key, bool) {
	key, found := keysByName()[name]
	return key, found
}

var keysByName = sync.OnceValue(func() map[string]Key {
	byName := map[string]Key{}
	for _, key := range slices.Concat(allTables...) {
		byName[key.Name] = key
	}
	return byName
})

// Chain returns the broker keys that can set what name sets, the strongest first: a duration may be
// given in milliseconds, minutes or hours. A key without relatives is alone in its chain.
func Chain(name string) []string {
	switch name {
	case "log.retention.ms", "log.retention.minutes", "log.retention.hours":
		return []string{"log.retention.ms", "log.retention.minutes", "log.retention.hours"}
	case "log.roll.ms", "log.roll.hours":
		return []string{"log.roll.ms", "log.roll.hours"}
	case "log.roll.jitter.ms", "log.roll.jitter.hours":
		return []string{"log.roll.jitter.ms", "log.roll.jitter.hours"}
	case "log.flush.interval.ms":
		return []string{"log.flush.interval.ms", "log.flush.scheduler.interval.ms"}
	}
	if base, ofListener := listenerSuffix(name); ofListener {
		return []string{name, base}
	}
	return []string{name}
}
