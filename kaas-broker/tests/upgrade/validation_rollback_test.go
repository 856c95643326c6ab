package upgrade

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// This follows the changelog's steps for a rollback to v0.0.5, but leaves the topic's key.
func TestReleaseServesATopicWithRecordValidation(t *testing.T) {
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if !release.HasLevel4() {
			continue
		}
		t.Run(release.String(), func(t *testing.T) {
			broker := harness.Start(t, harness.Options{Rollback: !release.HasLevel5(), Dir: t.TempDir()})
			kaas := func(line, want string) {
				t.Helper()
				result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
				if result.Status != 0 || !strings.Contains(result.Output, want) {
					t.Fatalf("kaas %s does not print %q: %+v", line, want, result)
				}
			}
			kaas("produce -t orders one", "")
			kaas("config set -t orders kaas.record.validation=all retention.ms=2592000000", "")
			kaas("config set kaas.record.validation=all", "")
			broker.Stop(t)

			broker.ResumeAs(t, release.Binary(t))
			kaas("config -t orders", "2592000000")
			kaas("produce -t orders two", "")
			kaas("consume -t orders --from-beginning --max-messages 2", "one\ntwo\n")
			kaas("config set log.retention.bytes=1000000000", "")
			kaas("config unset -t orders kaas.record.validation", "removed")
			kaas("config set -t orders segment.ms=60000", "")
			broker.Stop(t)

			broker.ResumeAs(t, harness.Binary(t))
			kaas("config -t orders", "kaas.record.validation") // from the default of all brokers
		})
	}
}
