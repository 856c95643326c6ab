package transcripts

import "maps"

// streamsScripts are about the Streams rebalance protocol (KIP-1071).
func streamsScripts() []Script {
	restricted := streamsSettings()
	maps.Copy(restricted, authorizationSettings())
	return []Script{
		{Name: "streams-settings", Kafka: kafka44, Run: streamsSettingsScript, InMemory: true},
		{Name: "streams-admin", Kafka: kafka44, Run: streamsAdminScript, Settings: streamsSettings(), InMemory: true},
		{Name: "streams-topology", Kafka: kafka44, Run: streamsTopologyScript, Settings: streamsSettings(), InMemory: true},
		{Name: "streams-heartbeat", Kafka: kafka44, Run: streamsHeartbeatScript, Settings: streamsSettings(), InMemory: true},
		{Name: "streams-random", Kafka: kafka44, Run: streamsRandomScript, Settings: streamsSettings(), Many: true},
		{Name: "streams-restart", Kafka: kafka44, Run: streamsRestartScript, Settings: streamsSettings(), Restarts: true},
		{Name: "streams-authorization", Kafka: kafka44, Run: streamsAuthorizationScript, Settings: restricted, InMemory: true},
	}
}

// streamsSettings make the responses independent of timing, as consumerSettings do.
func streamsSettings() map[string]string {
	return consumerSettings(
		"auto.create.topics.enable=false",
		"group.streams.initial.rebalance.delay.ms=0",
		"group.streams.assignment.interval.ms=0",
		"group.streams.max.assignment.interval.ms=600000",
		"group.streams.session.timeout.ms=600000",
		"group.streams.max.session.timeout.ms=600000",
		"group.streams.min.session.timeout.ms=100",
		"group.streams.min.heartbeat.interval.ms=50",
		"group.streams.num.standby.replicas=1",
		"group.streams.max.size=4",
	)
}
