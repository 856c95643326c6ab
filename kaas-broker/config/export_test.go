package config

// EveryKey returns Kafka's keys and those of kaas.
func EveryKey() []Key { return sorted(allTables) }
