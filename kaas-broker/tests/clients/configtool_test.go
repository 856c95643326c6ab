package clients

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// Apache Kafka's tool changes and shows settings of topics, brokers and loggers, and prints what it
// prints of Apache Kafka.
func TestConfigsTool(t *testing.T) {
	t.Parallel()
	broker := harness.Start(t, harness.Options{Overrides: map[string]string{"log.segment.bytes": "1073741824"}})
	createTopic(t, broker.Bootstrap(), "first", 1)
	newToolbox(t, broker, "kafka.admin.ConfigCommand", masked(`^ `, "")).follow("testdata/configs.txt", map[string]func(){"settle": harness.Settle})
}
