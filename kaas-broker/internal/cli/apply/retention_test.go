package apply_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
)

func TestRunShortensARetentionOnlyByAValue(t *testing.T) {
	broker := brokertest.Start(t, brokertest.Config("log.retention.hours", "1"))
	broker.CreateTopic("ledger", 1, map[string]string{"retention.ms": "7200000", "cleanup.policy": "compact", "retention.bytes": "1000000"})
	note := func(setting string) string {
		return "note keeps " + setting + ", which the manifest lacks, because the default would delete records sooner; " +
			"write that value to confirm it, or another one to shorten it on purpose"
	}
	policy, age := note("cleanup.policy=compact"), note("retention.ms=7200000")
	expect(t, broker, topic("ledger", ""), false, "ledger changed", "retention.bytes 1000000 → default", policy, age)
	expect(t, broker, topic("ledger", "config: {retention.ms: null}"), false, "ledger unchanged", policy, age)
	expect(t, broker, topic("ledger", "config: {retention.ms: 9223372036854775807, cleanup.policy: delete}"), false,
		"ledger changed", "cleanup.policy compact → delete", "retention.ms 7200000 → 9223372036854775807")
	expect(t, broker, topic("ledger", "config: {retention.ms: 1h}"), false,
		"ledger changed", "cleanup.policy delete → default", "retention.ms 9223372036854775807 → 3600000")
	expect(t, broker, topic("ledger", ""), false, "ledger changed", "retention.ms 3600000 → default")
}
