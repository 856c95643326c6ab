package upgrade

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/streamsmember"
)

const lastWithoutLevel5 harness.Release = "a9c7a3a1d24fdeb4725cc5a6addd048e58ee1e52"

func TestReleaseOpensADirectoryThatHadStreamsGroups(t *testing.T) {
	harness.NeedKaas(t)
	released := lastWithoutLevel5.Binary(t)
	broker := harness.Start(t, harness.Options{Dir: t.TempDir(), Overrides: map[string]string{
		"group.initial.rebalance.delay.ms": "0", "group.streams.initial.rebalance.delay.ms": "0", "group.streams.assignment.interval.ms": "0",
	}})
	expect := func(line string, status int, text string) {
		t.Helper()
		result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
		if result.Status != status || !strings.Contains(result.Output+result.Errors, text) {
			t.Fatalf("kaas %s: %+v, want %q", line, result, text)
		}
	}
	c, input := connect(t, broker.Bootstrap(), kgo.MaxVersions(kversion.V4_0_0())), partition{"words", 0}
	send := streamsmember.Via(t.Context(), connect(t, broker.Bootstrap(), kgo.MaxVersions(nil)).kafka, "counter")
	join := func(group string) *streamsmember.Member {
		t.Helper()
		m := &streamsmember.Member{Group: group, ID: "member", Process: "process", Topology: streamsmember.Stateful(input.topic, group+"-changelog")}
		harness.Eventually(t, timeout, func() error {
			if err := m.Heartbeat(send); err != nil || len(m.Active) > 0 {
				return err
			}
			return fmt.Errorf("no task: %+v", m)
		})
		return m
	}
	expectOffset := func(want int64) {
		t.Helper()
		if offset, err := c.stableOffset("counter", input); offset != want || err != nil {
			t.Fatalf("the committed offset is %d, %v; want %d", offset, err, want)
		}
	}

	expect("produce -t words one two", 0, "")
	expect("config set -g counter streams.num.standby.replicas=1", 0, "")
	must(t, join("deleted").Leave(send))
	expect("groups delete deleted", 0, "")
	m := join("counter")
	c.commit("counter", member{ID: m.ID, Generation: m.Epoch}, input, 1)
	expect("format-level set 4", 1, `streams groups have members ("counter")`)
	expect("format-level set 4 --unsafe --dry-run", 0, `locked out of the groups "counter"`)
	must(t, m.Leave(send))
	broker.Stop(t)
	expectRefusal(t, released, broker.Dir())

	broker.Resume(t)
	expect("format-level set 4", 0, "lowered")
	broker.Kill(t)
	broker.ResumeAs(t, released)
	expectOffset(1)
	expect("consume -t words --group counter --max-messages 1", 0, "two")
	expect("groups list", 0, "counter")
	expect("config set -g counter consumer.session.timeout.ms=50000", 0, "")

	broker.Stop(t)
	broker.ResumeAs(t, harness.Binary(t))
	expect("format-level set 5", 0, "raised")
	join("counter")
	expectOffset(2)
	expect("config get -g counter", 0, "streams.num.standby.replicas")
}
