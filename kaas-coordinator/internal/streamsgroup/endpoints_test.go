package streamsgroup

import (
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

const allOnH = "[{{h 1} [{in [0 1]} {small [0]} {repartition [0 1]}] []}]"

func threadOn(host, id string) *client {
	return &client{id: id, process: host, endpoint: &streams.Endpoint{Host: host, Port: 1}}
}

func TestEndpointsAreSentWhenTheyChange(t *testing.T) {
	r, a := newRig(t, 2), threadOn("h", "a")
	equal(t, r.beat(a).Endpoints, allOnH)
	r.failover()
	equal(t, r.beat(a).Endpoints == nil, true)
	r.setTopics(2, "small") // the tasks stay the same
	equal(t, r.beat(a).Endpoints, "[{{h 1} [{in [0 1]} {small [0 1]} {repartition [0 1]}] []}]")
	r.setTopics(1, "in", "small", "repartition", "changelog")
	equal(t, r.beat(a).Endpoints, "[{{h 1} [{in [0]} {small [0]} {repartition [0]}] []}]")
}

func TestThreadsOfAHostShareOneRow(t *testing.T) {
	r, a, b := newRig(t, 2), threadOn("h", "a"), threadOn("h", "b")
	r.settle(a, b)
	r.beat(a)
	equal(t, []any{a.endpoints, b.endpoints}, []string{allOnH, allOnH})
}

func TestTasksOnTheWayToAKilledMemberStayListed(t *testing.T) {
	r, a, killed := newRig(t, 2), threadOn("h", "a"), threadOn("k", "b")
	r.settle(a)
	r.beat(killed)
	for range 2 { // it revokes, and confirms
		r.beat(a)
		equal(t, activePartitions(t, a.endpoints), "map[in:[0 1] repartition:[0 1] small:[0]]")
		equal(t, len(a.endpoints[1].Active) > 0, true)
	}
}

func TestALeaveRemovesItsHost(t *testing.T) {
	r, a, idle := newRig(t, 2), threadOn("h", "a"), threadOn("k", "b")
	r.env.Settings.AssignmentInterval = time.Second
	r.beat(a)
	r.beat(idle)
	equal(t, len(r.beat(a).Endpoints), 2)
	must.Succeed(t, r.leave(idle, consumer.LeaveEpoch))
	equal(t, r.beat(a).Endpoints, allOnH)
}

func TestEndpointsWaitUntilEachTaskHasATarget(t *testing.T) {
	r, a, b := newRig(t, 2), threadOn("h", "a"), threadOn("k", "b")
	r.settle(a, b)
	r.env.Settings.AssignmentInterval = time.Second
	must.Succeed(t, r.leave(b, consumer.LeaveEpoch))
	equal(t, r.beat(a).Endpoints == nil, true)
	r.wait(time.Second)
	equal(t, r.beat(a).Endpoints, allOnH)
}

// activePartitions returns what a client counts to find a key's partition.
func activePartitions(t testing.TB, rows []streams.EndpointPartitions) map[string][]int32 {
	all, hosts := map[string][]int32{}, map[streams.Endpoint]bool{}
	for _, row := range rows {
		hosts[row.Endpoint] = true
		for _, topic := range row.Active {
			all[topic.Topic] = append(all[topic.Topic], topic.Partitions...)
			slices.Sort(all[topic.Topic])
		}
	}
	equal(t, len(rows), len(hosts))
	return all
}

// checkEndpoints requires that a result lists each partition once or none at all, and that a client
// at the group's endpoint epoch has the current rows.
func (s *simulation) checkEndpoints(c *client, result streams.HeartbeatResult) {
	if active := activePartitions(s.t, result.Endpoints); len(active) > 0 {
		for _, topic := range s.m.layout.inputs {
			equal(s.t, active[topic], []int32{0, 1, 2, 3, 4, 5, 6}[:s.m.partitions(topic)])
		}
	}
	if current := s.m.endpoints(); c.endpointEpoch == s.m.header.EndpointEpoch {
		equal(s.t, c.endpoints, current)
	}
}
