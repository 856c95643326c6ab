package upgrade

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/streamsmember"
)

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
