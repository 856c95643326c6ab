package upgrade

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/streamsmember"
)

const lastWithoutLevel5 harness.Release = "a9c7a3a1d24fdeb4725cc5a6addd048e58ee1e52"

// The fixtures contain this name, so it cannot change.
const streamsGroup = "streams-protocol"

// useLevel5 leaves a stable streams group with one member, a changelog topic and an offset.
func (w *workload) useLevel5() {
	c := w.kafka4()
	c.set(kmsg.ConfigResourceTypeGroupConfig, streamsGroup, "streams.session.timeout.ms", "60000")
	c.set(kmsg.ConfigResourceTypeGroupConfig, streamsGroup, "streams.initial.rebalance.delay.ms", "0")
	m := &streamsmember.Member{
		Group: streamsGroup, ID: "thread-1", Process: "process-1", Topology: streamsmember.Stateful(orders.topic, streamsGroup+"-changelog"),
	}
	send := c.streamsCoordinator()
	harness.Eventually(w.t, timeout, func() error {
		if err := m.Heartbeat(send); err != nil || len(m.Active) > 0 && m.Acknowledged {
			return err
		}
		return fmt.Errorf("no task: %+v", m)
	})
	w.fixture.Streams = member{ID: m.ID, Generation: m.Epoch}
	c.commit(streamsGroup, w.fixture.Streams, orders, 2)
}

func (f *fixture) continueLevel5(c *client) {
	m := &streamsmember.Member{Group: streamsGroup, ID: f.Streams.ID, Epoch: f.Streams.Generation, Acknowledged: true}
	must.Succeed(c.t, m.Heartbeat(c.streamsCoordinator()))
	if m.Epoch != f.Streams.Generation {
		c.t.Errorf("the member of %s has epoch %d, want %d", streamsGroup, m.Epoch, f.Streams.Generation)
	}
	c.kafka4().commit(streamsGroup, f.Streams, orders, 3)
}

func (c *client) streamsGroup(observation) (found lines) {
	response, err := c.streamsCoordinator()(&kmsg.StreamsGroupDescribeRequest{Groups: []string{streamsGroup}})
	must.Succeed(c.t, err)
	g := response.(*kmsg.StreamsGroupDescribeResponse).Groups[0]
	must.Succeed(c.t, kerr.ErrorForCode(g.ErrorCode))
	found.addf("%s, epoch %d, assignment epoch %d", g.State, g.Epoch, g.AssignmentEpoch)
	for _, s := range g.Topology.Subtopologies {
		found.addf("subtopology %s reads %v", s.SubtopologyID, s.SourceTopics)
		for _, changelog := range s.StateChangelogTopics {
			found.addf("subtopology %s has the changelog %s", s.SubtopologyID, changelog.Topic)
		}
	}
	for _, m := range g.Members {
		found.addf("member %s, epoch %d, process %s", m.MemberID, m.MemberEpoch, m.ProcessID)
		for _, tasks := range m.Assignment.ActiveTasks {
			found.addf("member %s has %s %v", m.MemberID, tasks.SubtopologyID, tasks.Partitions)
		}
	}
	return append(found, c.kafka4().configs(kmsg.ConfigResourceTypeGroupConfig, streamsGroup, kmsg.ConfigSourceGroupConfig)...)
}

// streamsCoordinator sends requests for streamsGroup, and retries while its coordinator changes.
func (c *client) streamsCoordinator() streamsmember.Send {
	seeds := c.kafka.OptValue(kgo.SeedBrokers).([]string)
	send := streamsmember.Via(c.t.Context(), connect(c.t, strings.Join(seeds, ","), kgo.MaxVersions(nil)).kafka, streamsGroup)
	return func(request kmsg.Request) (response kmsg.Response, err error) {
		harness.Eventually(c.t, timeout, func() error {
			if response, err = send(request); err != nil {
				return err
			}
			if refusal := firstError(reflect.ValueOf(response)); kerr.IsRetriable(refusal) {
				return refusal
			}
			return nil
		})
		return response, err
	}
}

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
	must.Succeed(t, join("deleted").Leave(send))
	expect("groups delete deleted", 0, "")
	m := join("counter")
	c.commit("counter", member{ID: m.ID, Generation: m.Epoch}, input, 1)
	expect("format-level set 4", 1, `streams groups have members ("counter")`)
	expect("format-level set 4 --unsafe --dry-run", 0, `locked out of the groups "counter"`)
	must.Succeed(t, m.Leave(send))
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
