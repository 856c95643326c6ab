package streamsgroup

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

func TestRefusedHeartbeatChangesNothing(t *testing.T) {
	type heartbeat = streams.Heartbeat
	long := strings.Repeat("x", maxTagBytes)
	for name, c := range map[string]struct {
		joins  bool
		change func(*heartbeat)
		want   error
	}{
		"no member id":      {true, func(h *heartbeat) { h.MemberID = "" }, consumer.ErrInvalidRequest},
		"no topology":       {true, func(h *heartbeat) { h.Topology = nil }, consumer.ErrInvalidRequest},
		"a later topology":  {true, func(h *heartbeat) { h.Topology.Epoch++ }, consumer.ErrInvalidRequest},
		"a source pattern":  {true, func(h *heartbeat) { h.Topology.Subtopologies[0].SourcePatterns = []string{"a"} }, consumer.ErrInvalidRequest},
		"an invalid name":   {true, func(h *heartbeat) { h.Topology.Subtopologies[1].SourceTopics[0] = "?" }, streams.ErrInvalidTopology},
		"a long process id": {true, func(h *heartbeat) { h.ProcessID = &long }, consumer.ErrInvalidRequest},
		"a used instance":   {true, func(h *heartbeat) { h.InstanceID = new("i") }, consumer.ErrUnreleasedInstance},
		"long tags":         {false, func(h *heartbeat) { h.ClientTags = []streams.KeyValue{{Key: long}} }, consumer.ErrInvalidRequest},
		"a tag twice":       {false, func(h *heartbeat) { h.ClientTags = make([]streams.KeyValue, 2) }, consumer.ErrInvalidRequest},
		"an offset twice":   {false, func(h *heartbeat) { h.TaskOffsets = make([]streams.TaskOffset, 2) }, consumer.ErrInvalidRequest},
		"one list is null":  {false, func(h *heartbeat) { h.Warmup = nil }, consumer.ErrInvalidRequest},
		"an unknown task":   {false, func(h *heartbeat) { h.RackID, h.Active[0].Partitions = new("r"), []int32{2} }, consumer.ErrInvalidRequest},
		"too many tasks":    {false, func(h *heartbeat) { h.Active[0].Partitions = make([]int32, maxReported) }, consumer.ErrInvalidRequest},
		"a later epoch":     {false, func(h *heartbeat) { h.Epoch++ }, consumer.ErrFencedEpoch},
		"a fenced instance": {false, func(h *heartbeat) { h.MemberID = "b" }, group.ErrFencedInstance},
	} {
		t.Run(name, func(t *testing.T) {
			r, sender := newRig(t, 2), &client{id: "a", instance: new("i")}
			if r.beat(sender); c.joins {
				sender = &client{id: "b"}
			}
			before, h := dump(r.m), sender.heartbeat()
			c.change(&h)
			_, err := r.send(h)
			wants(t, err, c.want)
			equal(t, dump(r.m), before)
		})
	}
}

func TestAssignmentDelays(t *testing.T) {
	r, c := newRig(t, 2), clientsOf(3)
	r.env.Settings.InitialDelay, r.env.Settings.AssignmentInterval = 3*time.Second, time.Second
	hasStatuses(t, r.beat(c[0]), streams.AssignmentDelayed)
	r.wait(2 * time.Second)
	hasStatuses(t, r.beat(c[1]), streams.AssignmentDelayed)
	equal(t, r.m.State(), group.Assigning)
	r.wait(time.Second)
	equal(t, r.m.State(), group.Reconciling)
	equal(t, r.settle(c[:2]...), 1)
	hasStatuses(t, r.beat(c[2]), streams.AssignmentDelayed)
	r.wait(time.Second)
	hasStatuses(t, r.beat(c[2]))
}

func TestReadinessFollowsTheTopics(t *testing.T) {
	r, a := newRig(t, 0), &client{id: "a"}
	hasStatuses(t, r.beat(a), streams.MissingSourceTopics)
	r.wait(time.Second)
	r.setTopics(2, "in")
	equal(t, r.beat(a).MissingTopics, "[{changelog 2 0 []} {repartition 2 0 []}]")
	equal(t, r.m.Summary(r.env.Now).NotReadyFor, time.Second)
	r.setTopics(2, "changelog", "repartition")
	hasStatuses(t, r.beat(a))
	equal(t, r.m.Describe().Topology.Subtopologies[1].Changelogs[0].Partitions, 2)
	r.setTopics(3, "in")
	hasStatuses(t, r.beat(a), streams.IncorrectlyPartitionedTopics)
	equal(t, []any{r.m.State(), a.running}, "[NotReady {[] []}]")
}

func TestStoredTopicsDoNotEndAResetApplication(t *testing.T) {
	for _, leave := range []int32{consumer.LeaveEpoch, consumer.StaticLeaveEpoch} {
		r, a := newRig(t, 2), &client{id: "a", instance: new("i")}
		r.beat(a)
		must.Succeed(t, r.leave(a, leave))
		r.setTopics(0, "changelog", "repartition")
		r.setTopics(3, "in")
		r.failover()
		if leave == consumer.StaticLeaveEpoch {
			hasStatuses(t, r.beat(a))
			r.confirm()
		}
		hasStatuses(t, r.beat(a), streams.MissingInternalTopics)
	}
}

func TestStatusesEndWithTheLastMember(t *testing.T) {
	r, c := newRig(t, 2), clientsOf(2)
	h := c[0].heartbeat()
	h.Topology.Epoch, h.ClientTags, r.env.Settings.RackAwareTags = 1, []streams.KeyValue{{Key: "zone", Value: "\xff"}}, []string{"zone"}
	result, err := r.send(h)
	must.Succeed(t, err)
	hasStatuses(t, result)
	hasStatuses(t, r.beat(c[1]), streams.StaleTopology, streams.MissingClientTags)
	r.failover()
	r.env.Settings.RackAwareTags = nil
	_, err = r.send(streams.Heartbeat{MemberID: c[0].id, Epoch: consumer.LeaveEpoch, Shutdown: true})
	must.Succeed(t, err)
	hasStatuses(t, r.beat(c[1]), streams.StaleTopology, streams.ShutdownApplication)
	must.Succeed(t, r.leave(c[1], consumer.LeaveEpoch))
	hasStatuses(t, r.beat(c[1])) // the empty group takes its topology
	r.failover()
}

func TestStaticMemberRestartsWithoutARebalance(t *testing.T) {
	r, c := newRig(t, 2), clientsOf(2)
	c[0].instance, r.env.MaxSize = new("i"), 2
	r.settle(c...)
	before := *c[0]
	must.Succeed(t, r.leave(c[0], consumer.StaticLeaveEpoch))
	_, err := r.send((&client{id: "third"}).heartbeat())
	wants(t, err, group.ErrGroupMaxSize)
	c[0].id = "next"
	r.beat(c[0])
	equal(t, []any{c[0].epoch, c[0].running}, []any{before.epoch, before.running})
}

func TestTargetThatNoMemberHasSeenMovesNoTask(t *testing.T) {
	r, c := newRig(t, 6), clientsOf(4)
	for i := range 3 {
		r.settle(c[:i+1]...)
	}
	before := []any{c[0].running, c[1].running, c[2].running}
	r.setTopics(0, "small")
	hasStatuses(t, r.beat(c[3]), streams.MissingSourceTopics) // all targets are empty
	must.Succeed(t, r.leave(c[3], consumer.LeaveEpoch))
	r.setTopics(1, "small")
	r.settle(c[:3]...)
	equal(t, []any{c[0].running, c[1].running, c[2].running}, before)
}

func TestMemberThatDoesNotRevokeIsRemoved(t *testing.T) {
	r, c := newRig(t, 2), clientsOf(2)
	r.beat(c[0])
	r.beat(c[1])
	stuck := c[0].heartbeat()
	r.send(stuck)
	r.failover()
	for range 3 {
		_, err := r.send(stuck)
		must.Succeed(t, err)
		r.wait(10 * time.Second)
	}
	equal(t, r.m.members.Names(), "[m1]")
}

func TestChangeOfRoleKeepsTheState(t *testing.T) {
	r, c := newRig(t, 1), clientsOf(2)
	r.env.Settings.Standbys = 1
	r.settle(c...)
	if len(c[0].running.Standby) > 0 {
		slices.Reverse(c)
	}
	demoted, promoted, stateful := c[0], c[1], task{subtopology: 1}
	r.m.members.Rows[demoted.id].target, r.m.members.Rows[promoted.id].target = grants{{stateful, standby}}, grants{{}, {stateful, 0}}
	r.m.header.Epoch++
	r.m.header.AssignmentEpoch++
	r.beat(demoted)
	r.beat(promoted)
	equal(t, []any{demoted.running, promoted.running}, "[{[] [{1 [0]}]} {[{0 [0]}] [{1 [0]}]}]")
	r.beat(demoted)
	r.beat(promoted)
	equal(t, promoted.running, "{[{0 [0]} {1 [0]}] []}")
}

func TestLostPromotionIsRepeated(t *testing.T) {
	r, c := newRig(t, 2), clientsOf(2)
	r.env.Settings.Standbys = 1
	r.settle(c...)
	must.Succeed(t, r.leave(c[0], consumer.LeaveEpoch))
	r.send(c[1].heartbeat())
	r.failover()
	c[1].reported = false
	r.beat(c[1])
	equal(t, c[1].running, "{[{0 [0 1]} {1 [0 1]}] []}")
}

func TestCommitOfAnOlderEpoch(t *testing.T) {
	r, c := newRig(t, 2), clientsOf(2)
	r.env.Settings.Standbys = 1
	old := r.beat(c[0]).Epoch
	commit := func(epoch int32, topic string, partition int32) error {
		return r.m.CheckCommit(group.Identity{MemberID: c[0].id, Generation: epoch}, true, maps.All(map[string]int32{topic: partition}))
	}
	r.settle(c...)
	moved := c[0].running.Standby[0].Partitions[0]
	kept := flatten(c[0].running.Active)[0]
	must.Succeed(t, commit(old, map[string]string{"0": "in", "1": "repartition"}[kept.Subtopology], kept.Partition))
	wants(t, commit(old, "repartition", moved), consumer.ErrStaleEpoch)
	wants(t, commit(old, "changelog", 0), consumer.ErrStaleEpoch)
	must.Succeed(t, r.leave(c[1], consumer.LeaveEpoch))
	r.beat(c[0])
	r.failover()
	wants(t, commit(old, "repartition", moved), consumer.ErrStaleEpoch)
	must.Succeed(t, commit(c[0].epoch, "repartition", moved))
	wants(t, commit(c[0].epoch+1, "repartition", moved), consumer.ErrStaleEpoch)
}

func TestLargeGroupSettlesAndThenWritesNothing(t *testing.T) {
	r, c := newRig(t, 500), clientsOf(100)
	r.env.Settings.Standbys = 1
	r.settle(c[1:]...)
	if rounds := r.settle(c...); rounds > 3 { // revoke, confirm, grant
		t.Errorf("a join took %d rounds", rounds)
	}
	r.written, c[0].reported = 0, false
	h := c[0].heartbeat()
	h.TaskOffsets = []streams.TaskOffset{{Offset: 7}}
	result, err := r.send(h)
	equal(t, []any{err, result.Assignment, r.written, r.m.DescribeMembers()[0].TaskOffsets}, []any{nil, nil, 0, h.TaskOffsets})
	if allocations := testing.AllocsPerRun(10, func() { r.beat(c[0]) }); allocations > 5 {
		t.Errorf("a steady heartbeat allocates %v times", allocations)
	}
}

func BenchmarkSteadyHeartbeat(b *testing.B) {
	for _, size := range [][2]int{{1, 2}, {100, 1000}, {1000, 100_000}} {
		b.Run(fmt.Sprintf("members=%d,tasks=%d", size[0], size[1]), func(b *testing.B) {
			r, clients := newRig(b, int32(size[1]/2)), clientsOf(size[0])
			r.env.Settings.InitialDelay = time.Second
			for _, c := range clients {
				r.beat(c)
			}
			r.wait(time.Second)
			r.settle(clients...)
			b.ReportAllocs()
			for b.Loop() {
				r.beat(clients[0])
			}
		})
	}
}

func BenchmarkLeaveAndJoin(b *testing.B) {
	r, c := newRig(b, 500), clientsOf(100)
	r.env.Settings.Standbys = 1
	r.settle(c...)
	b.ReportAllocs()
	for b.Loop() {
		must.Succeed(b, r.leave(c[0], consumer.LeaveEpoch))
		r.settle(c[1:]...)
		r.settle(c...)
	}
}
