package apply

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// brokerDefaults returns the defaults that a topic gets for the keys that are removed from it.
type brokerDefaults func() (config.Values, error)

// compareKeepingRetention is compare for a manifest that omits settings of its topic. A missing key
// never shortens a retention, so all such keys stay if the brokers' defaults cannot be read.
func compareKeepingRetention(t manifest.Topic, s *state, defaults brokerDefaults) Change {
	omitted := map[string]string{}
	for _, key := range declare.RetentionKeys() {
		if _, declared := t.Config[key]; !declared && s.config[key].own {
			omitted[key] = s.config[key].value
		}
	}
	if len(omitted) == 0 {
		return compare(t, s)
	}
	kept, why := omitted, "the default would delete records sooner"
	if broker, err := defaults(); err == nil {
		kept = protection.KeptTopicSettings(broker, omitted, t.Config)
	} else {
		why = fmt.Sprintf("the default may delete records sooner (%v)", err)
	}
	settings := maps.Clone(kept)
	maps.Copy(settings, t.Config)
	t.Config = settings
	c := compare(t, s)
	for _, key := range slices.Sorted(maps.Keys(kept)) {
		c.Notes = append(c.Notes, fmt.Sprintf("keeps %s=%s, which the manifest lacks, because %s; "+
			"write that value to confirm it, or another one to shorten it on purpose", key, kept[key], why))
	}
	return c
}
