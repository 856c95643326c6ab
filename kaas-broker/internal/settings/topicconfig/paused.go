package topicconfig

import (
	"maps"
	"slices"
	"strings"
)

// CleanupPaused is the key that turns a topic's retention and compaction off until an operator has
// confirmed its settings.
const CleanupPaused = "kaas.cleanup.paused"

// IsCleanupPaused reports whether a topic with these own values has CleanupPaused set.
func IsCleanupPaused(overrides map[string]string) bool { return isTrue(overrides, CleanupPaused) }

// WithCleanupPaused returns a copy of a topic's own values that has CleanupPaused set. Every topic
// whose records come back into service gets it: they have aged meanwhile, and its settings may be
// outdated, so the first retention pass could delete what was just recovered.
func WithCleanupPaused(overrides map[string]string) map[string]string {
	paused := make(map[string]string, len(overrides)+1)
	maps.Copy(paused, overrides)
	paused[CleanupPaused] = "true"
	return paused
}

// ResumeCommand is the command line that confirms a topic's settings.
func ResumeCommand(topic string) string {
	if strings.HasPrefix(topic, "-") {
		topic = "-- " + topic
	}
	return "kaas topics alter --delete-config " + CleanupPaused + " " + topic
}

var cleanupKeyNames = []string{"cleanup.policy", "delete.retention.ms", "min.compaction.lag.ms", "retention.bytes", "retention.ms"}

// CleanupKeys are the keys with a broker default that decide which records are deleted.
func CleanupKeys() []Key {
	return slices.DeleteFunc(Keys(), func(key Key) bool { return !slices.Contains(cleanupKeyNames, key.Name) })
}

// hasInvalidCleanup reports whether Resolve has left out an own value that may have kept records.
// The default must not stand in for it.
func (r resolver) hasInvalidCleanup(overrides map[string]string) bool {
	invalid := func(name string) bool {
		_, stored := overrides[name]
		_, valid := r.own[name]
		return stored && !valid
	}
	return invalid(CleanupPaused) || slices.ContainsFunc(cleanupKeyNames, invalid)
}
