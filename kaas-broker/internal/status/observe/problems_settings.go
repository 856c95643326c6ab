package observe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/brokerconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// settingsGrace is longer than a dynamic change takes to reach all brokers.
const settingsGrace = time.Second

// sharedSettings are one broker's, by key.
type sharedSettings = map[string]brokerconfig.SharedValue

// CompareSettings lists the settings that differ between brokers, until ctx ends. Brokers that do
// not answer are left out, except for their recorded defaults of cleanup.
func (b *Broker) CompareSettings(ctx context.Context, values func() config.Values) {
	var differing onsets[string]
	for wait := settingsGrace; retry.Sleep(ctx, wait) == nil; {
		// Only the controller always asks all brokers, so that the traffic does not grow with their square.
		a := b.Cluster.Assignment()
		controller, known := a.Broker(a.Controller)
		var messages map[string]string
		if !known || b.Cluster.IsController() || len(b.differences(ctx, values(), controller)) > 0 {
			messages = b.differences(ctx, values(), a.Brokers...)
		}
		var f findings
		for _, name := range differing.lasting(slices.Collect(maps.Keys(messages)), settingsGrace) {
			f.addf(declare.SettingsDiffer, "%s must be the same on all brokers: %s", name, messages[name])
		}
		if wait = sampleInterval; len(f) < len(messages) {
			wait = settingsGrace
		}
		b.Problems.Set("settings", append(f, b.longerOnFenced(values(), a.Brokers)...))
	}
}

// longerOnFenced lists this broker's settings that do not apply, because a fenced broker may keep data longer.
func (b *Broker) longerOnFenced(values config.Values, brokers []assignment.Broker) (f findings) {
	const message = "broker %d has %s=%v, and a fenced broker may have %v, so %s: " +
		"start that broker with the same value, or run kaas brokers unregister"
	self, current := b.Config.BrokerID, b.Policy()
	if !protection.AnyFenced(brokers, self) {
		return nil
	}
	for _, u := range protection.CleanupDefaults(current.CleanupDefaults).Unconfirmed(values, brokers, self) {
		f.addf(declare.SettingsDiffer, message, self, u.Key.Broker, u.Own, u.Longer, "topics that inherit it delete nothing")
	}
	for _, period := range protection.Periods() {
		if own, longest := period.Values(b.Config, current); own < longest {
			f.addf(declare.SettingsDiffer, message, self, period, own, longest, "the longer time applies")
		}
	}
	return f
}

// differences describes the settings in which this broker and some others differ, by name.
func (b *Broker) differences(ctx context.Context, own config.Values, others ...assignment.Broker) map[string]string {
	all, messages := map[int32]sharedSettings{}, map[string]string{}
	for _, a := range brokerconfig.SharedMethod.CallAll(ctx, b.Cluster.PeerClient(), b.Config.BrokerID, others, peercall.None{}) {
		all[a.Broker.ID] = a.Value
	}
	if len(all) > 0 {
		all[b.Config.BrokerID] = brokerconfig.Shared(own)
	}
	for name := range all[b.Config.BrokerID] {
		if difference := differenceIn(name, all); difference != "" {
			messages[name] = difference
		}
	}
	return messages
}

// differenceIn says which brokers have which value, in the same words on every broker. It is empty
// if all agree.
func differenceIn(name string, all map[int32]sharedSettings) string {
	var values []brokerconfig.SharedValue
	brokers := map[string][]string{} // by effective value
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if value, known := all[id][name]; known {
			if brokers[value.Effective] == nil {
				values = append(values, value)
			}
			brokers[value.Effective] = append(brokers[value.Effective], strconv.Itoa(int(id)))
		}
	}
	if len(values) < 2 {
		return ""
	}
	parts, hidden := make([]string, len(values)), "one value"
	for i, value := range values {
		ids, noun := brokers[value.Effective], "broker"
		if len(ids) > 1 {
			noun = "brokers"
		}
		parts[i], hidden = fmt.Sprintf("%s on %s %s", cmp.Or(value.Given, hidden), noun, strings.Join(ids, ", ")), "another"
	}
	return strings.Join(parts, "; ")
}
