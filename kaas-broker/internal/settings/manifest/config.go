package manifest

import (
	"maps"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/units"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

// configFields are keys that a manifest may also spell as Kubernetes spells fields.
var configFields = map[string]string{
	"retentionMs":        "retention.ms",
	"retentionBytes":     "retention.bytes",
	"segmentBytes":       "segment.bytes",
	"segmentMs":          "segment.ms",
	"cleanupPolicy":      "cleanup.policy",
	"minCompactionLagMs": "min.compaction.lag.ms",
	"deleteRetentionMs":  "delete.retention.ms",
	"flushMessages":      "flush.messages",
}

// ConfigFields returns the field spellings and Kafka's name of each, a fresh copy.
func ConfigFields() map[string]string { return maps.Clone(configFields) }

// config reads spec.config: each key once, in one of its spellings. A key whose value is null is
// left out.
func (r *reader) config(node *yaml.Node) map[string]string {
	config := make(map[string]string)
	spelled := make(map[string]string)
	for key, value := range r.pairs("spec.config", node) {
		field, name := "spec.config."+key.Value, key.Value
		if kafka, is := configFields[name]; is {
			name = kafka
		}
		if other, twice := spelled[name]; twice {
			r.reportf(key, field, "%s stands here as %s, too; keep one of them", name, other)
			continue
		}
		spelled[name] = key.Value
		switch {
		case name == "":
			r.reportf(key, "spec.config", "a key is empty; write a topic configuration of Kafka, such as retention.ms")
		case value.Kind != yaml.ScalarNode:
			r.reportf(value, field, "want one value and not %s; write a text, a number, true or false (several are one text: \"compact,delete\")", kindOf(value))
		case r.ambiguous(field, value):
		case value.ShortTag() != "!!null":
			known, _ := topicconfig.Lookup(name) // the broker refuses an unknown key
			var err error
			if config[name], err = units.Expand(known.Definition, configText(value)); err != nil {
				r.reportf(value, field, "%.400v", err)
			}
		case isPiece(name):
			r.reportf(key, "spec.config", "%.200q has no value and looks like the rest of a value with commas; remove it and correct that value", name)
		}
	}
	return config
}

// configText is a value as Kafka's parsers want it: whole numbers are written out, which YAML may
// spell as 1e9, 0x10 or 1_000.
func configText(value *yaml.Node) string {
	var whole int64
	var number float64
	switch value.ShortTag() {
	case "!!int":
		if value.Decode(&whole) == nil {
			return strconv.FormatInt(whole, 10)
		}
	case "!!float":
		if value.Decode(&number) == nil && number == float64(int64(number)) {
			return strconv.FormatInt(int64(number), 10)
		}
	case "!!bool":
		var on bool
		if value.Decode(&on) == nil {
			return strconv.FormatBool(on)
		}
	}
	return value.Value
}
