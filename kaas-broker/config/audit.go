package config

// AuditStreamsPurges reports whether the audit log has the routine purges of Kafka Streams.
func (v Values) AuditStreamsPurges() bool { return v.value(keyAuditPurges).Bool() }
