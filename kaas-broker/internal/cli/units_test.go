package cli_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestUnits(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create orders -c retention.ms=7d --timeout 1d", 0, "retention.ms: 604800000")
	sh.Expect("topics alter orders -c segment.bytes=256MiB", 0, "-> 268435456")
	sh.Expect("config set -t orders retention.ms=168h", 0, "unchanged")
	sh.Expect("config set -g billing consumer.session.timeout.ms=50s", 0, "-> 50000")
	sh.Expect("config set message.max.bytes=2MiB", 0, "2097152")
	sh.Expect("quotas set --user ada producer_byte_rate=1.5MB request_percentage=12.5", 0, "1500000", "12.5")
	sh.Expect("config set -t orders retention.mss=7d", 1, "did you mean retention.ms?")
	for line, want := range map[string]string{
		"topics create a -c retention.ms=1GiB":        "ms, s, m, h or d",
		"topics alter orders -c segment.bytes=2GiB":   "no more than 2147483647 bytes",
		"quotas set --user ada consumer_byte_rate=7M": "KiB, MiB",
		"snapshots create a --keep 7M":                "ms, s, m, h or d",
		"snapshots create a --keep 0d":                "--keep 0s: want a time above 0",
		"mirror alter a --max-bytes-per-second 1h":    "write bytes per second",
	} {
		sh.Expect(line, 2, want)
	}
}
