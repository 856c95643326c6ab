package upgrade

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// A release reads the latest write of an offset. Before v0.0.8, it keeps those of other topic ids
// only until it commits.
func TestReleaseServesOffsetsOfARecreatedTopic(t *testing.T) {
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if !release.HasSnapshots() {
			continue
		}
		t.Run(release.String(), func(t *testing.T) {
			release.NightlyUnlessLast(t)
			broker := harness.Start(t, harness.Options{Rollback: !release.HasLevel5(), Dir: t.TempDir(), Overrides: map[string]string{"kaas.topic.soft.delete.ms": "3600000"}})
			c, orders, standalone := connect(t, broker.Bootstrap()), partition{"orders", 0}, member{Generation: -1}
			kaas := func(line string) {
				t.Helper()
				result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
				if result.Status != 0 {
					t.Fatalf("kaas %s: %+v", line, result)
				}
			}
			expect := func(idle, busy int64) {
				t.Helper()
				for group, want := range map[string]int64{"idle": idle, "busy": busy} {
					if got, err := c.stableOffset(group, orders); got != want || err != nil {
						t.Fatalf("group %s is at %d, %v, want %d", group, got, err, want)
					}
				}
			}
			create := func(offset int64) {
				c.createTopic("orders", 1, nil)
				c.commit("idle", standalone, orders, offset)
				c.commit("busy", standalone, orders, offset)
			}
			create(10)
			first := c.topic("orders").TopicID
			kaas("topics delete orders")
			create(20)
			broker.Kill(t)

			broker.ResumeAs(t, release.Binary(t))
			expect(20, 20)
			c.commit("busy", standalone, orders, 21)
			broker.Stop(t)

			broker.ResumeAs(t, harness.Binary(t))
			expect(20, 21)
			kaas("topics delete orders")
			kaas("topics restore orders --id=" + base64.RawURLEncoding.EncodeToString(first[:]))
			if release.HasLevel5() {
				expect(10, 10)
			} else {
				expect(10, -1)
			}
		})
	}
}
