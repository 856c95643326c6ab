package transcripts

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// heartbeatChange is a named variation of a heartbeat.
type heartbeatChange struct {
	name  string
	apply func(*streamsHeartbeat)
}

func streamsHeartbeatScript(t *Talk) {
	t.masks.messages = true
	const stateless = "beat"
	stateful := t.statefulTopology(stateless, 4)
	t.Topic("beat-small", 1)
	streamsInvalidJoins(t, stateless)
	streamsInvalidHeartbeats(t, stateless)
	streamsReconciliation(t, "stateless", stateless, "process-b")
	streamsReconciliation(t, "standbys", stateful, "process-b")
	streamsReconciliation(t, "threads", stateful, "process-a")
	streamsMemberEpochs(t, stateless)
	streamsMemberChanges(t, "dynamic", stateful, nil)
	streamsMemberChanges(t, "static", stateful, new("one"))
	streamsStaticMembers(t, stateless)
	streamsShutdown(t, stateless)
	streamsEndpoints(t, stateful+" beat-small")
	streamsGroupSettings(t, stateful)
	streamsDelays(t, stateless)
	streamsTimeouts(t, stateless)
}

func streamsInvalidJoins(t *Talk, topology string) {
	for i, c := range []heartbeatChange{
		{"nothing wrong", func(*streamsHeartbeat) {}},
		{"an empty group id", func(r *streamsHeartbeat) { r.Group = "" }},
		{"a blank group id", func(r *streamsHeartbeat) { r.Group = " " }},
		{"an empty member id", func(r *streamsHeartbeat) { r.MemberID = "" }},
		{"both ids empty", func(r *streamsHeartbeat) { r.Group, r.MemberID = "", "" }},
		{"an empty instance id", func(r *streamsHeartbeat) { r.InstanceID = new("") }},
		{"an empty rack", func(r *streamsHeartbeat) { r.RackID = new("") }},
		{"no rebalance timeout", func(r *streamsHeartbeat) { r.RebalanceTimeoutMillis = -1 }},
		{"a rebalance timeout of 0", func(r *streamsHeartbeat) { r.RebalanceTimeoutMillis = 0 }},
		{"no topology", func(r *streamsHeartbeat) { r.Topology = nil }},
		{"active tasks", func(r *streamsHeartbeat) { r.ActiveTasks = tasksOf("0", 0) }},
		{"standby tasks", func(r *streamsHeartbeat) { r.StandbyTasks = tasksOf("0", 0) }},
		{"warm-up tasks", func(r *streamsHeartbeat) { r.WarmupTasks = tasksOf("0", 0) }},
		{"null tasks", func(r *streamsHeartbeat) { r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = nil, nil, nil }},
		{"null standby tasks", func(r *streamsHeartbeat) { r.StandbyTasks = nil }},
		{"no process id", func(r *streamsHeartbeat) { r.ProcessID = nil }},
		{"an empty process id", func(r *streamsHeartbeat) { r.ProcessID = new("") }},
		{"null tags", func(r *streamsHeartbeat) { r.ClientTags = nil }},
	} {
		request := t.streamsMember(fmt.Sprint("join-", i), "a", topology).joining()
		c.apply(request)
		t.AskEach("a join with "+c.name, 0, 1, request)
	}
	for _, id := range []string{"a", "b", "c", "d"} {
		formStreamsGroup(t.streamsMember("full", id, topology))
	}
	t.Ask("a join to a full group", 1, t.streamsMember("full", "e", topology).joining())
	t.Ask("a rejoin to a full group", 1, t.streamsMember("full", "d", topology).joining())
}

func streamsInvalidHeartbeats(t *Talk, topology string) {
	a := t.streamsMember("invalid", "a", topology)
	t.AskEach("a heartbeat to an unknown group", 0, 1, a.at(1))
	t.AskEach("a leave from an unknown group", 0, 1, a.at(leaveEpoch))
	formStreamsGroup(a)
	for _, c := range []heartbeatChange{
		{"epoch -3", func(r *streamsHeartbeat) { r.MemberEpoch = -3 }},
		{"epoch -2 and no instance id", func(r *streamsHeartbeat) { r.MemberEpoch = staticLeaveEpoch }},
		{"an unknown member", func(r *streamsHeartbeat) { r.MemberID = "nobody" }},
		{"an unknown member that leaves", func(r *streamsHeartbeat) { r.MemberID, r.MemberEpoch = "nobody", leaveEpoch }},
		{"an unknown instance", func(r *streamsHeartbeat) { r.InstanceID = new("one") }},
		{"a topology", func(r *streamsHeartbeat) { r.Topology = a.topology }},
		{"a topology in a leave", func(r *streamsHeartbeat) { r.Topology, r.MemberEpoch = a.topology, leaveEpoch }},
		{"null active tasks", func(r *streamsHeartbeat) { r.ActiveTasks = nil }},
		{"null warm-up tasks", func(r *streamsHeartbeat) { r.WarmupTasks = nil }},
		{"an unknown subtopology", func(r *streamsHeartbeat) { r.ActiveTasks = tasksOf("9", 0) }},
		{"a task out of range", func(r *streamsHeartbeat) { r.StandbyTasks = tasksOf("0", 4) }},
		{"a negative task", func(r *streamsHeartbeat) { r.WarmupTasks = tasksOf("0", -1) }},
		{"an invalid task and a new rack", func(r *streamsHeartbeat) { r.ActiveTasks, r.RackID = tasksOf("0", 4), new("r") }},
		{"a warm-up task", func(r *streamsHeartbeat) { r.WarmupTasks = tasksOf("0", 0) }},
		{"a task twice", func(r *streamsHeartbeat) { r.ActiveTasks = tasksOf("0", 1, 1) }},
	} {
		request := a.acknowledging()
		c.apply(request)
		t.AskEach("a heartbeat with "+c.name, 0, 1, request)
	}
	t.StreamsState("refused heartbeats change nothing", a.group)
}

func streamsReconciliation(t *Talk, group, topology, secondProcess string) {
	a, b := t.streamsPair(group, topology)
	b.process = secondProcess
	formStreamsGroup(a)
	b.ask(group+": b joins", b.joining())
	a.ask(group+": a learns of it", a.idle())
	a.ask(group+": a still owns all tasks", a.owning(a.epoch, tasksOf("0", 0, 1, 2, 3), nil))
	b.ask(group+": b waits", b.acknowledging())
	t.StreamsState(group+": during the revocation", group)
	a.ask(group+": a confirms", a.acknowledging())
	b.ask(group+": b gets its tasks", b.idle())
	reconcileStreams(a, b)
	t.StreamsState(group+": stable", group)
	a.ask(group+": a leaves", a.at(leaveEpoch))
	b.ask(group+": b takes over", b.idle())
	b.ask(group+": b confirms", b.acknowledging())
	t.Ask(group+": b leaves", 0, b.at(leaveEpoch))
	t.StreamsState(group+": empty", group)
}

func streamsMemberEpochs(t *Talk, topology string) {
	a, b := t.streamsPair("epochs", topology)
	formStreamsGroup(a, b)
	t.Ask("a later epoch", 1, a.at(a.epoch+1))
	t.Ask("the previous epoch without tasks", 1, a.at(a.epoch-1))
	t.Ask("the previous epoch with its tasks", 1, a.owning(a.epoch-1, a.active, nil))
	t.Ask("the previous epoch with another's tasks", 1, a.owning(a.epoch-1, b.active, nil))
	t.Ask("the previous epoch with another role", 1, a.owning(a.epoch-1, nil, a.active))
	t.Ask("two epochs earlier", 1, a.owning(a.epoch-2, nil, nil))
	full := a.acknowledging()
	full.RebalanceTimeoutMillis, full.ProcessID, full.ClientTags = longTimeout, &a.process, []clientTag{}
	t.Ask("every field, unchanged", 1, full)
	t.Ask("a rejoin", 1, a.joining())
}

func streamsMemberChanges(t *Talk, group, topology string, instance *string) {
	a := t.streamsMember(group, "a", topology)
	a.instance = instance
	formStreamsGroup(a)
	offset := func(partition int32, offset int64) []kmsg.TaskOffset {
		return []kmsg.TaskOffset{{SubtopologyID: "0", Partition: partition, Offset: offset}}
	}
	for _, c := range []heartbeatChange{
		{"a rack", func(r *streamsHeartbeat) { r.RackID = new("r") }},
		{"a rebalance timeout", func(r *streamsHeartbeat) { r.RebalanceTimeoutMillis = longTimeout + 1 }},
		{"tags", func(r *streamsHeartbeat) { r.ClientTags = []clientTag{{Key: "x", Value: "1"}, {Key: "y"}} }},
		{"tags in another order", func(r *streamsHeartbeat) { r.ClientTags = []clientTag{{Key: "y"}, {Key: "x", Value: "1"}} }},
		{"a process", func(r *streamsHeartbeat) { r.ProcessID = new("other") }},
		{"an endpoint", func(r *streamsHeartbeat) { r.UserEndpoint = &userEndpoint{Host: "a", Port: 65535} }},
		{"the offset of an unknown task", func(r *streamsHeartbeat) { r.TaskOffsets = offset(9, -2) }},
		{"task offsets", func(r *streamsHeartbeat) { r.TaskOffsets = offset(1, 5) }},
		{"task end offsets", func(r *streamsHeartbeat) { r.TaskEndOffsets = offset(1, 7) }},
	} {
		request := a.idle()
		c.apply(request)
		a.ask("a "+group+" member sends "+c.name, request)
	}
	t.StreamsState("all that a "+group+" member has sent", group)
}

func streamsStaticMembers(t *Talk, topology string) {
	const group = "instances"
	a, b := t.streamsPair(group, topology)
	a.instance = new("one")
	next := *a
	next.id = "a2"
	formStreamsGroup(a, b)
	t.Ask("an instance that is in use", 1, next.joining())
	t.Ask("a static member rejoins without leaving", 1, a.joining())
	t.Ask("another member's instance", 1, next.at(a.epoch))
	t.Ask("a leave with another member's instance", 1, next.at(staticLeaveEpoch))
	t.AskEach("a static member leaves to return", 0, 1, a.at(staticLeaveEpoch))
	t.Ask("a heartbeat while it is away", 1, a.idle())
	t.StreamsState("its tasks are kept", group)
	next.ask("the instance returns", next.joining())
	t.Ask("the replaced member", 1, a.idle())
	next.send(next.at(staticLeaveEpoch))
	next.id, next.process = "a3", "other"
	next.ask("the instance returns in another process", next.joining())
	next.ask("a static member leaves for good", next.at(leaveEpoch))
	b.ask("its tasks move", b.idle())
}

func streamsShutdown(t *Talk, topology string) {
	shutdown := func(r *streamsHeartbeat) *streamsHeartbeat { r.ShutdownApplication = true; return r }
	a, b := t.streamsPair("shutdown", topology)
	formStreamsGroup(a, b)
	t.Ask("a fenced member requests a shutdown", 1, shutdown(b.at(99)))
	a.ask("a requests a shutdown", shutdown(a.idle()))
	b.ask("b requests it too", shutdown(b.idle()))
	a.ask("a leaves during the shutdown", a.at(leaveEpoch))
	a.ask("a joins during the shutdown", a.joining())
	a.send(a.at(leaveEpoch))
	b.send(shutdown(b.at(leaveEpoch)))
	a.ask("an empty group forgets the shutdown", a.joining())
	b.send(b.joining())
	b.ask("a leave requests a shutdown", shutdown(b.at(leaveEpoch)))
	a.ask("the other member is told", a.idle())
}

func streamsEndpoints(t *Talk, topology string) {
	a, b := t.streamsPair("endpoints", topology)
	a.endpoint, b.endpoint = &userEndpoint{Host: "a", Port: 1}, &userEndpoint{Host: "b", Port: 2}
	a.ask("endpoints: the first join", a.joining())
	a.ask("endpoints: the next heartbeat", a.acknowledging())
	b.ask("endpoints: a second join", b.joining())
	a.ask("endpoints: a revocation", a.idle())
	reconcileStreams(a, b)
	a.ask("endpoints: no change", a.idle())
	a.endpointEpoch = 99
	a.ask("endpoints: another epoch", a.idle())
	b.endpoint = nil
	b.ask("endpoints: a rejoin without one", b.joining())
	a.send(a.at(leaveEpoch))
	b.ask("endpoints: the last one has left", b.idle())
}
