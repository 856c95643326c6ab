package upgrade

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// lastWithoutFaultHistoryAction is v0.0.7.
const lastWithoutFaultHistoryAction harness.Release = "a9c7a3a1d24fdeb4725cc5a6addd048e58ee1e52"

func TestReleaseKeepsAStoredFaultHistoryAction(t *testing.T) {
	harness.NeedKaas(t)
	broker := harness.Start(t, harness.Options{Rollback: true, Dir: t.TempDir()})
	kaas := func(line, want string) {
		t.Helper()
		result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
		if result.Status != 0 || !strings.Contains(result.Output, want) {
			t.Fatalf("kaas %s does not print %q: %+v", line, want, result)
		}
	}
	kaas("config set kaas.fault.history.action=report", "")
	broker.Stop(t)

	broker.ResumeAs(t, lastWithoutFaultHistoryAction.Binary(t))
	kaas("produce -t orders one", "")
	kaas("config set log.retention.bytes=1000000000", "")
	kaas("config", "log.retention.bytes")
	kaas("status", "No problems.")
	broker.Stop(t)

	broker.ResumeAs(t, harness.Binary(t))
	kaas("config", "kaas.fault.history.action")
	kaas("config unset kaas.fault.history.action", "removed")
}
