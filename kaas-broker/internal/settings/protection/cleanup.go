package protection

// A stopped broker cannot say which defaults of cleanup it has, so the policy remembers them
// (policy.Policy.CleanupDefaults). Otherwise a broker with a shorter retention than the others would
// delete records as soon as it runs alone. The record also has each Period.
//
//   - The record has each value that a running broker has. A key that it lacks has Kafka's default.
//   - A value leaves the record only when every registered broker has answered without it.
//   - A dynamic setting hides the brokers' own values, so the record keeps the last ones.

import (
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// CleanupDefaults are the distinct values that brokers have, sorted, by broker key.
type CleanupDefaults map[string][]string

func (d CleanupDefaults) valuesOf(name string) []string {
	if values, found := d[name]; found {
		return values
	}
	return []string{builtIn()[name].Effective}
}

// builtIn returns the settings of a broker that sets nothing.
var builtIn = sync.OnceValue(func() map[string]brokerconfig.SharedValue { return brokerconfig.Shared(config.Values{}) })

func recordedKeys() (names []string) {
	for _, key := range topicconfig.CleanupKeys() {
		names = append(names, key.Broker)
	}
	for _, period := range Periods() {
		names = append(names, string(period))
	}
	return names
}

// Update returns the record after other brokers have answered with their settings. complete says that
// they are all registered ones. The result is nil if all have Kafka's defaults.
func (d CleanupDefaults) Update(own config.Values, others []map[string]brokerconfig.SharedValue, complete bool) CleanupDefaults {
	answers := append(slices.Clone(others), brokerconfig.Shared(own))
	next := CleanupDefaults{}
	for _, name := range recordedKeys() {
		var values []string
		hidden := isDynamic(own, name)
		if hidden || !complete {
			values = slices.Clone(d.valuesOf(name))
		}
		if !hidden {
			for _, settings := range answers {
				values = append(values, settings[name].Effective)
			}
		}
		slices.Sort(values)
		values = slices.Compact(values)
		if !slices.Equal(values, []string{builtIn()[name].Effective}) {
			next[name] = values
		}
	}
	if len(next) == 0 {
		return nil
	}
	return next
}

// Unconfirmed is a default of this broker that deletes records sooner than one that a stopped broker
// may have.
type Unconfirmed struct {
	Key         topicconfig.Key
	Own, Longer string
}

// AnyFenced reports whether a broker other than self is fenced.
func AnyFenced(brokers []assignment.Broker, self int32) bool {
	return slices.ContainsFunc(brokers, func(b assignment.Broker) bool { return b.ID != self && b.State == assignment.Fenced })
}

// Unconfirmed returns the defaults by which the broker self must not delete records while another one is
// fenced. A dynamic setting needs no confirmation, because an administrator has made it.
func (d CleanupDefaults) Unconfirmed(own config.Values, brokers []assignment.Broker, self int32) (all []Unconfirmed) {
	if !AnyFenced(brokers, self) {
		return nil
	}
	defaults := topicconfig.Defaults(own)
	for _, key := range topicconfig.CleanupKeys() {
		if isDynamic(own, key.Broker) {
			continue
		}
		value := defaults[key.Broker]
		for _, other := range d.valuesOf(key.Broker) {
			if deletesSooner(topicWith(key, other), topicWith(key, value)) {
				all = append(all, Unconfirmed{Key: key, Own: value, Longer: other})
				break
			}
		}
	}
	return all
}

func isDynamic(values config.Values, name string) bool {
	return slices.ContainsFunc(values.Synonyms(name), func(s configdef.Synonym) bool {
		return s.Source == configdef.SourceDynamicBroker || s.Source == configdef.SourceDynamicDefaultBroker
	})
}

// topicWith returns the settings of a topic that differs from Kafka's defaults in one key.
func topicWith(key topicconfig.Key, value string) topicconfig.Effective {
	effective, _ := topicconfig.Resolve(config.Values{}, map[string]string{key.Name: value}) // a broker has accepted the value
	return effective
}
