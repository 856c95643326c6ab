package declare

// RetentionKeys returns the topic settings that a declaration does not remove by omitting them, if
// the default would delete records sooner. Local retention comes after the keys that it depends on.
func RetentionKeys() []string {
	return []string{
		"cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms",
		"remote.storage.enable", "local.retention.ms", "local.retention.bytes",
	}
}
