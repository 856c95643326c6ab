package transcripts

import (
	"maps"
	"strings"
)

// consumerScripts are about the consumer group protocol (KIP-848).
func consumerScripts() []Script {
	authorized := consumerSettings()
	maps.Copy(authorized, authorizationSettings())
	const policy = "group.consumer.migration.policy="
	return []Script{
		{Name: "consumer-admin", Kafka: kafka43, Run: consumerAdminScript, Settings: consumerSettings(), InMemory: true},
		{Name: "consumer-heartbeat", Kafka: kafka43, Run: consumerHeartbeatScript, Settings: consumerSettings()},
		{Name: "consumer-static", Kafka: kafka43, Run: consumerStaticScript, Settings: consumerSettings(), InMemory: true},
		{Name: "consumer-topics", Kafka: kafka43, Run: consumerTopicsScript, Settings: consumerSettings()},
		{Name: "consumer-regex", Kafka: kafka43, Run: consumerRegexScript, Settings: consumerSettings(), InMemory: true},
		{Name: "consumer-offsets", Kafka: kafka43, Run: consumerOffsetsScript, Settings: consumerSettings()},
		{Name: "consumer-timeouts", Kafka: kafka43, Run: consumerTimeoutsScript, Settings: consumerSettings(), InMemory: true},
		{Name: "consumer-migration", Kafka: kafka43, Run: consumerMigrationScript, Settings: consumerSettings()},
		{Name: "consumer-random", Kafka: kafka43, Run: consumerRandomScript, Settings: consumerSettings(), Many: true},
		{Name: "consumer-authorization", Kafka: kafka43, Run: consumerAuthorizationScript, Settings: authorized, InMemory: true},
		{Name: "consumer-restart", Kafka: kafka43, Run: consumerRestartScript, Settings: consumerSettings(), Restarts: true},
		{Name: "consumer-policy-disabled", Kafka: kafka43, Run: consumerPolicyScript, Settings: consumerSettings(policy + "disabled"), InMemory: true},
		{Name: "consumer-policy-downgrade", Kafka: kafka43, Run: consumerPolicyScript, Settings: consumerSettings(policy + "downgrade"), InMemory: true},
		{
			Name: "consumer-policy-upgrade", Kafka: kafka43, Run: consumerLimitsScript, InMemory: true,
			Settings: consumerSettings(policy+"upgrade", "group.consumer.max.size=2", "group.consumer.assignors=range"),
		},
	}
}

// consumerSettings make the answers independent of timing: each heartbeat may compute a target
// assignment, and sessions outlast a script unless the group sets a timeout. More are key=value.
func consumerSettings(more ...string) map[string]string {
	settings := map[string]string{
		"group.consumer.assignment.interval.ms":     "0",
		"group.consumer.max.assignment.interval.ms": "600000",
		"group.consumer.assignor.offload.enable":    "false",
		"group.consumer.session.timeout.ms":         "600000",
		"group.consumer.max.session.timeout.ms":     "600000",
		"group.consumer.min.session.timeout.ms":     "100",
		"group.consumer.min.heartbeat.interval.ms":  "50",
		"group.min.session.timeout.ms":              "100",
	}
	for _, setting := range more {
		key, value, _ := strings.Cut(setting, "=")
		settings[key] = value
	}
	return settings
}
