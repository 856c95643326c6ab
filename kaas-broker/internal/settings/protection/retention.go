package protection

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// retentionSettings are the broker keys that decide how long data stays, each with the test of whether
// a value keeps it longer than the default. The limits on bytes and on local retention are absent,
// because no value keeps more than their defaults.
var retentionSettings = map[string]func(value, fallback configdef.Value) bool{
	"log.retention.ms":                  isLonger,
	"log.retention.minutes":             isLonger,
	"log.retention.hours":               isLonger,
	"log.cleaner.delete.retention.ms":   isLonger,
	"log.cleaner.min.compaction.lag.ms": isLonger,
	"offsets.retention.minutes":         isLonger,
	"kaas.topic.soft.delete.ms":         isLonger,
	"kaas.remote.delete.delay.ms":       isLonger,
	"log.cleanup.policy":                func(value, _ configdef.Value) bool { return !slices.Contains(value.List(), "delete") },
	"log.cleaner.enable":                func(value, _ configdef.Value) bool { return !value.Bool() },
	"log.retention.check.interval.ms":   func(value, _ configdef.Value) bool { return value.Int64() == 0 },
}

func isLonger(value, fallback configdef.Value) bool { return tightens(value.Int64(), fallback.Int64()) }

// tightens reports whether a limit is new or lower. A negative limit is none.
func tightens[N ~int64](before, after N) bool { return after >= 0 && (before < 0 || after < before) }

// defaultOf returns a key's default. Of the keys for log retention, only the one in hours has one.
func defaultOf(name string) configdef.Value {
	key, _ := config.FindRunning(name)
	hours, _ := config.Values{}.Lookup("log.retention.hours")
	text := key.Default
	switch name {
	case "log.retention.minutes":
		text = strconv.FormatInt(hours.Int64()*60, 10)
	case "log.retention.ms":
		text = strconv.FormatInt(hours.Int64()*3_600_000, 10)
	}
	value, _ := key.Parse(text)
	return value
}

// keptRetention returns the stored settings that values do not set, in any unit.
func keptRetention(stored map[string]string, values config.Values) map[string]string {
	kept := map[string]string{}
	for name, text := range stored {
		if !slices.ContainsFunc(config.Chain(name), values.Set) {
			kept[name] = text
		}
	}
	return kept
}

// updateRetention replaces the stored settings that values set.
func updateRetention(stored map[string]string, values config.Values) map[string]string {
	next := keptRetention(stored, values)
	for name, keepsLonger := range retentionSettings {
		chain := config.Chain(name)
		strongest := slices.IndexFunc(chain, values.Set)
		if strongest < 0 || chain[strongest] != name {
			continue
		}
		value, _ := values.Lookup(name)
		if keepsLonger(value, defaultOf(name)) {
			next[name] = value.Text()
		}
	}
	if len(next) == 0 {
		return nil
	}
	return next
}

func retentionWarnings(kept map[string]string) (all []declare.Problem) {
	for _, name := range slices.Sorted(maps.Keys(kept)) {
		all = append(all, declare.Problem{Kind: declare.RetentionKept, Message: fmt.Sprintf(
			"the brokers' settings lack %s, and its default would delete data sooner, so the cluster keeps %[1]s=%s: "+
				"set that again, or shorten it on purpose with %[1]s=%[3]s", name, kept[name], defaultOf(name).Text())})
	}
	return all
}

// KeptTopicSettings returns the overrides of before that must stay although after lacks them, because
// the broker's defaults would delete records sooner.
func KeptTopicSettings(broker config.Values, before, after map[string]string) map[string]string {
	kept, settings := map[string]string{}, map[string]string{}
	maps.Copy(settings, after)
	for _, key := range declare.RetentionKeys() {
		value, had := before[key]
		if _, stays := after[key]; stays || !had {
			continue
		}
		// Invalid values are left out here, and refused by whoever stores the result.
		without, _ := topicconfig.Resolve(broker, settings)
		settings[key] = value
		with, _ := topicconfig.Resolve(broker, settings)
		if deletesSooner(with, without) {
			kept[key] = value
		} else {
			delete(settings, key)
		}
	}
	return kept
}

// deletesSooner also counts a limit that the present cleanup policy ignores: the policy can change
// later, when the former value is forgotten.
func deletesSooner(before, after topicconfig.Effective) bool {
	return after.Delete && !before.Delete ||
		after.Compact && !before.Compact ||
		tightens(before.RetentionAge, after.RetentionAge) ||
		tightens(before.RetentionBytes, after.RetentionBytes) ||
		after.DeleteRetention < before.DeleteRetention ||
		after.MinCompactionLag < before.MinCompactionLag ||
		before.Remote.Enabled && !after.Remote.Enabled && after.Remote.DeleteOnDisable ||
		after.Remote.Enabled && tightens(before.Remote.LocalRetentionAge, after.Remote.LocalRetentionAge) ||
		after.Remote.Enabled && tightens(before.Remote.LocalRetentionBytes, after.Remote.LocalRetentionBytes)
}
