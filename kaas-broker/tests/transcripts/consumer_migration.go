package transcripts

import "github.com/twmb/franz-go/pkg/kmsg"

// consumerMigrationScript converts groups in both directions. A member id that a broker generates
// would decide the order of the range assignor, so one member of each group is static.
func consumerMigrationScript(t *Talk) {
	const group, topic = "moved", "moved"
	t.Coordinated(group)
	t.Topic(topic, 4)
	old, modern := t.classicConsumer(group, "", topic), t.consumer(group, "new", topic).static("new")
	old.subscription.Rack = new("rack-1")
	old.lead(classicAssignment(nil, topic, 0, 1, 2, 3))
	t.Prepare(8, committing(group, old.id, old.generation, topic, 0, 5))
	t.Ask("a heartbeat to a classic group", 1, modern.at(1))
	t.Ask("a leave from a classic group", 1, modern.at(leaveEpoch))
	modern.ask("a join upgrades the group", modern.joining())
	t.ConsumerState("the upgraded group", group)
	t.AskEach("the upgraded group", 5, 6, describeGroups(group))
	t.AskEach("the classic member is told to join", 0, 4, old.heartbeat())
	t.Ask("a sync before that join", 5, old.syncing())
	t.AskEach("a commit before that join", 7, 9, committing(group, old.id, old.generation, topic, 1, 6))
	old.rejoin("the classic member joins with its partitions")
	t.Ask("it is told to join once more", 4, old.heartbeat())
	modern.ask("the new member waits", modern.idle())
	old.rejoin("the classic member has revoked")
	t.Ask("the classic member is stable", 4, old.heartbeat())
	modern.ask("the new member gets its partitions", modern.idle())
	t.ConsumerState("a mixed group", group)
	consumerMixedRequests(t, old, modern, topic)
	modern.ask("the last new member leaves", modern.at(leaveEpoch))
	t.ConsumerState("the downgraded group", group)
	t.State("the downgraded group, classic", group)
	t.Ask("a heartbeat after the downgrade", 4, old.heartbeat())
	old.apply(t.Ask("a join after the downgrade", 9, old.joining()))
	t.Ask("the offsets survive both conversions", 9, fetchingAll(group))
	modern.ask("an upgrade before the sync", modern.joining())
	t.ConsumerState("upgraded before the sync", group)
	consumerStaticMigration(t, topic)
	consumerUpgradeDuringRebalance(t, topic)
	consumerRefusedUpgrades(t, topic)
	consumerEmptyConversions(t, topic)
}

// consumerMixedRequests sends good and bad requests of the classic protocol to a consumer group.
func consumerMixedRequests(t *Talk, old *classicConsumer, modern *consumer, topic string) {
	group := old.group
	t.AskEach("a join without change", 0, 9, old.joining())
	t.AskEach("a sync without change", 0, 5, old.syncing())
	for _, c := range []struct {
		name, member string
		generation   int32
		instance     *string
	}{
		{"an unknown member", "nobody", old.generation, nil},
		{"a member of the new protocol", modern.id, modern.epoch, nil},
		{"a later generation", old.id, old.generation + 1, nil},
		{"an earlier generation", old.id, old.generation - 1, nil},
		{"an unknown instance", old.id, old.generation, new("unknown")},
		{"the instance of another member", old.id, old.generation, modern.instance},
	} {
		stranger := t.classicConsumer(group, c.member, topic)
		stranger.generation, stranger.instance = c.generation, c.instance
		t.Ask(c.name, 4, stranger.heartbeat())
		t.Ask(c.name, 5, stranger.syncing())
		t.AskEach(c.name, 8, 9, committing(group, c.member, c.generation, topic, 0, 7))
		t.Ask(c.name, 9, fetchByID(t.consumer(group, c.member), c.generation, topic, [16]byte{}, 0))
	}
	t.Ask("an earlier generation and a kept partition", 8, committing(group, old.id, old.generation-1, topic, 3, 8))
	sync := old.syncing()
	sync.Protocol = new("sticky")
	t.Ask("a sync with another protocol", 5, sync)
	sync.Protocol, sync.ProtocolType = nil, new("connect")
	t.Ask("a sync with another protocol type", 5, sync)
	for _, c := range []struct {
		name   string
		change func(*kmsg.JoinGroupRequest)
	}{
		{"no member id", func(r *kmsg.JoinGroupRequest) { r.MemberID = "" }},
		{"another protocol type", func(r *kmsg.JoinGroupRequest) { r.ProtocolType = "connect" }},
		{"another protocol", func(r *kmsg.JoinGroupRequest) { r.Protocols[0].Name = "sticky" }},
		{"no protocol", func(r *kmsg.JoinGroupRequest) { r.Protocols = nil }},
		{"a malformed subscription", func(r *kmsg.JoinGroupRequest) { r.Protocols[0].Metadata = []byte{0} }},
		{"a session timeout of 1 ms", func(r *kmsg.JoinGroupRequest) { r.SessionTimeoutMillis = 1 }},
		{"an unknown instance", func(r *kmsg.JoinGroupRequest) { r.InstanceID = new("unknown") }},
		{"the instance of another member", func(r *kmsg.JoinGroupRequest) { r.InstanceID = modern.instance }},
	} {
		request := t.classicConsumer(group, "other", topic).joining()
		c.change(request)
		t.Ask("a join with "+c.name, 9, request)
	}
	t.ConsumerState("refused requests change nothing", group)
}

// consumerStaticMigration restarts static members with the other protocol.
func consumerStaticMigration(t *Talk, topic string) {
	const group = "moved-static"
	old := t.classicConsumer(group, "", topic)
	old.instance = new("one")
	old.lead(classicAssignment(nil, topic, 0, 1, 2, 3))
	modern := t.consumer(group, "new", topic).static("one")
	modern.ask("a new member replaces a classic instance", modern.joining())
	t.ConsumerState("the instance has the new protocol", group)
	t.Ask("the replaced classic member", 4, old.heartbeat())
	back := t.classicConsumer(group, "", topic)
	back.instance = old.instance
	back.rejoin("a classic member replaces the last new instance")
	t.State("the downgrade needs no rebalance", group)
	t.Ask("the classic instance is stable", 4, back.heartbeat())
	modern.ask("the replaced new member", modern.idle())
	modern.send(modern.joining())
	modern.send(modern.at(staticLeaveEpoch))
	changed := t.classicConsumer(group, "", topic, "moved-unknown")
	changed.instance = old.instance
	changed.rejoin("a classic instance returns with another subscription")
	t.State("this downgrade needs a rebalance", group)

	const mixed = "moved-mixed"
	a, b := t.consumer(mixed, "a", topic).static("one"), t.consumer(mixed, "b", topic)
	formGroup(a, b)
	replacement := t.classicConsumer(mixed, "", topic)
	replacement.instance, replacement.subscription.Version = a.instance, 0
	replacement.rejoin("a classic member replaces one of two new members")
	t.ConsumerState("the group keeps its type", mixed)
	t.Ask("the classic instance leaves", 5, leaving(mixed, replacement.id, "one"))
	early := t.classicConsumer(mixed, "", topic)
	early.apply(t.Ask("an old version joins without member id", 3, early.joining()))
	t.Ask("both members are removed at once", 5, leaving(mixed, "b", "", early.id, ""))
	t.ConsumerState("an emptied group is not downgraded", mixed)
}

func consumerUpgradeDuringRebalance(t *Talk, topic string) {
	const group = "moved-rebalancing"
	first, second := t.classicConsumer(group, "", topic), t.classicConsumer(group, "", topic)
	first.instance = new("a")
	first.lead(classicAssignment(nil, topic, 0, 1, 2, 3))
	second.apply(t.Prepare(9, second.joining()))
	t.Member(second.id, "second")
	waiting := t.Begin("a join that waits during the upgrade", 9, second.joining())
	t.poll("the rebalance", func() bool {
		return t.Prepare(5, describeGroups(group)).(*kmsg.DescribeGroupsResponse).Groups[0].State == "PreparingRebalance"
	})
	modern := t.consumer(group, "new", topic).static("b")
	modern.ask("an upgrade during a rebalance", modern.joining())
	waiting.End()
	t.ConsumerState("upgraded during a rebalance", group)
	first.subscription.OwnedPartitions = nil
	first.rejoin("an eager member joins without partitions")
	second.rejoin("the waiting member joins again")
}

func consumerRefusedUpgrades(t *Talk, topic string) {
	connect := joining("moved-connect", "", "range")
	connect.ProtocolType = "connect"
	t.Prepare(3, connect)
	t.Stable("moved-subscription", "unreadable", "range")
	t.classicConsumer("moved-assignment", "", topic).lead([]byte{0})
	t.classicConsumer("moved-user-data", "", topic).lead(classicAssignment([]byte("x"), topic, 0))
	t.classicConsumer("moved-unknown-topic", "", topic).lead(classicAssignment([]byte{}, "moved-unknown", 0))
	t.classicConsumer("moved-invalid-regex", "", topic).lead(classicAssignment(nil, topic, 0))
	for _, reason := range []string{"connect", "subscription", "assignment", "user-data", "unknown-topic", "invalid-regex"} {
		member := t.consumer("moved-"+reason, "new", topic).static("new")
		if reason == "invalid-regex" {
			member.matching("(")
		}
		member.ask("an upgrade with "+reason, member.joining())
		t.Ask("after an upgrade with "+reason, 5, describeGroups(member.group), "Groups[*].Members[*]")
	}
}

// consumerEmptyConversions reuses empty groups with the other protocol, which every policy allows.
func consumerEmptyConversions(t *Talk, topic string) {
	const group = "moved-empty"
	t.Prepare(8, committing(group, "", simple, topic, 0, 5))
	modern := t.consumer(group, "new", topic)
	modern.ask("a join to a group that has only offsets", modern.joining())
	modern.send(modern.at(leaveEpoch))
	old := t.classicConsumer(group, "nobody", topic)
	t.Ask("a classic heartbeat to an empty consumer group", 4, old.heartbeat())
	t.Ask("a classic sync to an empty consumer group", 5, old.syncing())
	old.id = ""
	old.apply(t.Ask("a classic join to an empty consumer group", 3, old.joining()))
	t.State("the group is classic", group)
	t.Prepare(5, leaving(group, old.id, ""))
	modern.ask("a join to an empty classic group", modern.joining())
	t.Ask("the offsets survive conversions of an empty group", 9, fetchingAll(group))
}

// consumerPolicyScript tries each conversion under the broker's group.consumer.migration.policy.
func consumerPolicyScript(t *Talk) {
	const topic, up, down = "policy", "policy-up", "policy-down"
	t.Coordinated(topic)
	t.Topic(topic, 2)
	t.classicConsumer(up, "", topic).lead(classicAssignment(nil, topic, 0, 1))
	upgrading := t.consumer(up, "new", topic).static("new")
	upgrading.ask("a join to a classic group", upgrading.joining())
	t.ConsumerState("after the join to a classic group", up)
	modern := t.consumer(down, "a", topic)
	formGroup(modern)
	t.classicConsumer(down, "b", topic).rejoin("a classic join to a consumer group")
	modern.ask("the last new member leaves", modern.at(leaveEpoch))
	t.ConsumerState("after the leave", down)
	t.State("after the leave", down)
	consumerEmptyConversions(t, topic)
}

// consumerLimitsScript is consumerPolicyScript on a broker that allows two members in a group and
// offers only the range assignor.
func consumerLimitsScript(t *Talk) {
	consumerPolicyScript(t)
	const group, topic = "full", "policy"
	a, b, c := t.consumer(group, "a", topic).static("one"), t.consumer(group, "b", topic), t.consumer(group, "c", topic)
	a.assignor, b.assignor = nil, nil
	formGroup(a, b)
	t.ConsumerState("the first configured assignor is the default", group)
	t.AskEach("a join to a full group", 0, 1, c.joining())
	t.Ask("a heartbeat of an unknown member to a full group", 1, c.at(1))
	t.Ask("a leave of an unknown member from a full group", 1, c.at(leaveEpoch))
	t.Ask("a classic join to a full group", 9, t.classicConsumer(group, "", topic).joining())
	b.ask("a member of a full group joins again", b.joining())
	a.send(a.at(staticLeaveEpoch))
	t.Ask("an instance returns to a full group", 1, t.consumer(group, "a2", topic).static("one").joining())
	b.send(b.at(leaveEpoch))
	c.ask("a join after a leave", c.joining())
	c.assignor = new("uniform")
	c.ask("an assignor that is not configured", c.full())
}
