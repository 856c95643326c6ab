package upgrade

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// The creation fences the soft-deleted topic, which leaves a claim that no leader has used.
func TestReleaseRestoresAFencedTopic(t *testing.T) {
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if !release.HasSnapshots() {
			continue
		}
		t.Run(release.String(), func(t *testing.T) {
			release.NightlyUnlessLast(t)
			broker := harness.Start(t, harness.Options{
				Rollback: !release.HasLevel5(), Dir: t.TempDir(),
				Overrides: map[string]string{"kaas.topic.soft.delete.ms": "3600000"},
			})
			kaas := func(line, want string) {
				t.Helper()
				arguments := append(strings.Fields(line), "-b", broker.Bootstrap())
				result := harness.Command{Program: harness.Binary(t), Arguments: arguments}.Try(t)
				if result.Status != 0 || !strings.Contains(result.Output, want) {
					t.Fatalf("kaas %s does not print %q: %+v", line, want, result)
				}
			}
			kaas("produce -t orders one two", "")
			first := connect(t, broker.Bootstrap()).topic("orders").TopicID
			kaas("topics delete orders", "")
			kaas("topics create orders", "")
			broker.Kill(t)

			broker.ResumeAs(t, release.Binary(t))
			kaas("topics delete orders", "")
			kaas("topics restore orders --id="+base64.RawURLEncoding.EncodeToString(first[:]), "")
			kaas("produce -t orders three", "")
			kaas("consume -e -t orders", "one\ntwo\nthree\n")
			broker.Stop(t)

			broker.ResumeAs(t, harness.Binary(t))
			kaas("consume -e -t orders", "one\ntwo\nthree\n")
		})
	}
}
