package transcripts

import "github.com/twmb/franz-go/pkg/kmsg"

// streamsAdminScript uses streams groups through the other APIs.
func streamsAdminScript(t *Talk) {
	const topic = "input"
	topology := t.statefulTopology(topic, 4)
	member, last := t.streamsMember("stable", "a", topology), t.streamsMember("empty", "a", topology)
	formStreamsGroup(member)
	formStreamsGroup(last)
	t.Prepare(9, last.committing(last.epoch, topic, 0))
	last.send(last.at(leaveEpoch))
	formStreamsGroup(t.streamsMember("not-ready", "a", "absent"))
	formStreamsGroup(t.streamsMember("reconciling", "a", topic))
	formStreamsGroup(t.streamsMember("reconciling", "b", topic))
	a, b := t.streamsPair("assigning", topic)
	formStreamsGroup(a, b)
	b.send(b.at(leaveEpoch))
	t.Prepare(8, committing("offsets", "", simple, topic, 0, 1))
	t.AskEach("a stable group", 0, 1, describeStreamsGroups("stable"))
	t.AskEach("no group", 0, 1, describeStreamsGroups())
	several := describeStreamsGroups("empty", "not-ready", "unknown", "", "offsets", "empty")
	several.IncludeAuthorizedOperations, several.IncludeTopologyDescription = true, true
	t.AskEach("several groups with all options", 0, 1, several)
	t.AskEach("all groups", 3, 5, listGroups())
	for _, state := range []string{"NotReady", "notready", "NOT_READY", "Assigning"} {
		t.Ask("the state "+state, 5, listGroups(state))
	}
	for _, kind := range []string{"streams", "STREAMS", "consumer", "classic"} {
		request := listGroups("Empty")
		request.TypesFilter = []string{kind}
		t.Ask("the type "+kind, 5, request)
	}
	t.AskEach("a streams group", 5, 6, describeGroups("stable", "empty"))
	t.ConsumerState("a streams group", "stable")
	t.Ask("a streams group", 1, describeShareGroups("stable"))
	t.Ask("offsets of a source", 0, deletingOffsets("stable", topic, 0))
	t.Ask("offsets of a changelog", 0, deletingOffsets("stable", topic+"-changelog", 0))
	t.Ask("offsets of an empty group", 0, deletingOffsets("empty", topic, 1))
	t.Ask("groups with and without members", 2, deleteGroups("stable", "not-ready", "empty"))
	t.Ask("the offsets of a deleted group", 9, fetchingAll("empty"))
	last.ask("a deleted group starts over", last.joining())
	streamsOffsets(t, topic, topology)
	streamsAmongOtherTypes(t, topic)
}

func (m *streamsMember) committing(epoch int32, topic string, partition int32) *kmsg.OffsetCommitRequest {
	return committing(m.group, m.id, epoch, topic, partition, int64(100+epoch))
}

func streamsOffsets(t *Talk, topic, topology string) {
	const group = "committed"
	a, b := t.streamsPair(group, topology)
	formStreamsGroup(a, b)
	id, p := t.Learn(topic), t.transactional(group, "producer")
	for _, c := range []struct {
		name, member     string
		epoch, partition int32
	}{
		{"a member", "a", a.epoch, 0},
		{"another's task", "a", a.epoch, 3},
		{"a later epoch", "a", a.epoch + 1, 0},
		{"the earlier epoch and a kept task", "a", a.epoch - 1, 1},
		{"the earlier epoch and a standby", "a", a.epoch - 1, 2},
		{"an epoch before the assignment", "b", b.epoch - 1, 2},
		{"a member without an epoch", "a", simple, 0},
		{"an unknown member", "nobody", a.epoch, 0},
		{"no member", "", simple, 0},
	} {
		client := t.consumer(group, c.member)
		t.AskEach(c.name, 8, 10, commitByID(client, c.epoch, topic, id, c.partition))
		t.AskEach(c.name, 9, 10, fetchByID(client, c.epoch, topic, id, c.partition))
		staged := staging(p, group, topic, c.partition, 7)
		staged.Topics[0].TopicID, staged.MemberID, staged.Generation = id, c.member, c.epoch
		t.AskEach(c.name, 5, 6, staged)
	}
	t.endV2("the transaction", p, true)
	t.Completed(group)
	t.Ask("a topic that is not a source", 9, a.committing(a.epoch, topic+"-changelog", 0))
	t.Ask("the earlier epoch and a topic that is not a source", 9, a.committing(a.epoch-1, topic+"-changelog", 0))
	t.Ask("all offsets", 9, fetchingAll(group))
	a.send(a.at(leaveEpoch))
	b.send(b.at(leaveEpoch))
	t.Ask("a commit of the admin client to the empty group", 8, committing(group, "", simple, topic, 0, 1))
	t.StreamsState("the group keeps its type", group)
}

func streamsAmongOtherTypes(t *Talk, topic string) {
	const group = "migrating"
	a := t.streamsMember(group, "a", topic)
	classic, generation := t.Stable(group, "classic", "range")
	t.Prepare(8, committing(group, classic, generation, topic, 0, 5))
	a.ask("a classic group with a member", a.joining())
	t.Prepare(5, leaving(group, classic, ""))
	a.ask("a heartbeat to an empty classic group", a.at(1))
	t.Ask("an invalid join to an empty classic group", 1, t.streamsMember(group, "a", "<unwritten").joining())
	t.Ask("the group is still classic", 6, describeGroups(group))
	a.ask("an empty classic group", a.joining())
	t.Ask("the offsets of the classic group", 9, fetchingAll(group))
	worker, modern := &shareMember{talk: t, group: group, id: "b"}, t.consumer(group, "b", topic)
	t.Ask("a streams group with a member", 5, joining(group, "", "range"))
	t.Ask("a streams group with a member", 4, heartbeatOf(group, a.id, a.epoch))
	t.Ask("a streams group with a member", 4, syncing(group, a.id, a.epoch))
	t.Ask("a streams group with a member", 5, leaving(group, a.id, ""))
	t.Ask("a streams group with a member", 1, modern.joining())
	t.Ask("a streams group with a member", 1, worker.heartbeat(0, topic))
	a.send(a.at(leaveEpoch))
	t.Ask("an empty streams group", 1, worker.heartbeat(0, topic))
	t.Stable(group, "classic again", "range")
	t.State("the group is classic again", group)
	t.Ask("the offsets of the streams group", 9, fetchingAll(group))

	a.group, modern.group = "to-consumer", "to-consumer"
	a.send(a.joining())
	a.send(a.at(leaveEpoch))
	t.Ask("an empty streams group", 1, modern.joining())
	a.group, modern.group = "from-consumer", "from-consumer"
	formGroup(modern)
	a.ask("a consumer group with a member", a.joining())
	modern.send(modern.at(leaveEpoch))
	a.ask("an empty consumer group", a.joining())
	a.group, worker.group = "from-share", "from-share"
	t.Prepare(1, worker.heartbeat(0, topic))
	a.ask("a share group", a.joining())
}
