package transcripts

import "github.com/twmb/franz-go/pkg/kmsg"

func consumerHeartbeatScript(t *Talk) {
	const topic, other = "beat", "beat-other"
	t.Coordinated(topic)
	id := t.Topic(topic, 6)
	t.Topic(other, 2)
	consumerValidation(t, topic, id)
	consumerFirstRequests(t, topic)
	consumerReconciliation(t, topic)
	consumerEpochs(t, topic, id)
	consumerRejoin(t, topic)
	consumerSubscriptions(t, topic, other)
	consumerAssignors(t, topic, other)
}

func consumerValidation(t *Talk, topic string, id [16]byte) {
	const group = "beat-invalid"
	for _, c := range []struct {
		name   string
		change func(*consumerHeartbeat)
	}{
		{"an empty group id", func(r *consumerHeartbeat) { r.Group = "" }},
		{"a blank group id", func(r *consumerHeartbeat) { r.Group = " \t" }},
		{"an empty instance id", func(r *consumerHeartbeat) { r.InstanceID = new("") }},
		{"a blank instance id", func(r *consumerHeartbeat) { r.InstanceID = new(" ") }},
		{"an empty rack", func(r *consumerHeartbeat) { r.RackID = new("") }},
		{"a join without rebalance timeout", func(r *consumerHeartbeat) { r.RebalanceTimeoutMillis = -1 }},
		{"a join with null partitions", func(r *consumerHeartbeat) { r.Topics = nil }},
		{"a join with partitions", func(r *consumerHeartbeat) { r.Topics = []ownedTopic{{TopicID: id, Partitions: []int32{0}}} }},
		{"a join without subscription", func(r *consumerHeartbeat) { r.SubscribedTopicNames = nil }},
		{"epoch -2 without instance id", func(r *consumerHeartbeat) { r.MemberEpoch = staticLeaveEpoch }},
		{"epoch -3", func(r *consumerHeartbeat) { r.MemberEpoch = -3 }},
		{"a heartbeat without member id", func(r *consumerHeartbeat) { r.MemberID, r.MemberEpoch = "", 1 }},
		{"a leave without member id", func(r *consumerHeartbeat) { r.MemberID, r.MemberEpoch = "", leaveEpoch }},
		{"an unknown assignor", func(r *consumerHeartbeat) { r.ServerAssignor = new("sticky") }},
		{"an assignor in upper case", func(r *consumerHeartbeat) { r.ServerAssignor = new("RANGE") }},
		{"an empty assignor", func(r *consumerHeartbeat) { r.ServerAssignor = new("") }},
		{"an unknown assignor and an empty rack", func(r *consumerHeartbeat) { r.ServerAssignor, r.RackID = new("sticky"), new("") }},
		{"a leave with an unknown assignor", func(r *consumerHeartbeat) { r.ServerAssignor, r.MemberEpoch = new("sticky"), leaveEpoch }},
		{"a heartbeat to an unknown group", func(r *consumerHeartbeat) { r.MemberEpoch = 1 }},
		{"a leave from an unknown group", func(r *consumerHeartbeat) { r.MemberEpoch = leaveEpoch }},
		{"a static leave from an unknown group", func(r *consumerHeartbeat) { r.MemberEpoch, r.InstanceID = staticLeaveEpoch, new("one") }},
	} {
		request := t.consumer(group, "a", topic).joining()
		c.change(request)
		t.AskEach(c.name, 0, 1, request)
	}
	t.Ask("a join without member id", 1, t.consumer(group, "", topic).joining())
	t.Ask("a join with a blank member id", 1, t.consumer(group, " ", topic).joining())
	t.ConsumerState("refused requests create no group", group)
}

func consumerFirstRequests(t *Talk, topic string) {
	generated := t.consumer("beat-generated", "", topic)
	response := t.Ask("the broker generates a member id", 0, generated.joining()).(*kmsg.ConsumerGroupHeartbeatResponse)
	if response.MemberID != nil {
		generated.id = *response.MemberID
		t.Member(generated.id, "generated")
	}
	generated.apply(response)
	t.AskEach("a heartbeat with the generated id", 0, 1, generated.acknowledging())
	t.Ask("a leave with the generated id", 0, generated.at(leaveEpoch))
	t.Ask("the client chooses a member id", 0, t.consumer("beat-chosen", "a", topic).joining())
	for _, id := range groupIDs[1:] {
		t.Ask("a group with "+id.name, 1, t.consumer(id.id, "a", topic).joining())
		t.Ask("a member with "+id.name, 1, t.consumer("beat-"+id.name, id.id, topic).joining())
	}
	for _, c := range []struct {
		name   string
		topics []string
	}{
		{"no topics", []string{}},
		{"an unknown topic", []string{"beat-unknown"}},
		{"invalid topic names", []string{"", "a/b", topic}},
		{"a topic twice", []string{topic, topic}},
	} {
		member := t.consumer("beat-"+c.name, "a", c.topics...)
		member.ask("a join with "+c.name, member.joining())
		t.ConsumerState("after a join with "+c.name, member.group)
	}
}

// consumerReconciliation moves partitions between three members, one heartbeat at a time.
func consumerReconciliation(t *Talk, topic string) {
	const group = "beat-steps"
	a, b, c := t.consumer(group, "a", topic), t.consumer(group, "b", topic), t.consumer(group, "c", topic)
	a.ask("a joins", a.joining())
	a.ask("a acknowledges", a.acknowledging())
	a.ask("a is idle", a.idle())
	a.ask("a sends a full request", a.full())
	t.ConsumerState("one member", group)
	b.ask("b joins", b.joining())
	t.ConsumerState("b waits for a", group)
	all := a.owned
	a.ask("a is told to revoke", a.idle())
	t.ConsumerState("a is revoking", group)
	a.ask("a reports nothing", a.idle())
	a.ask("a still owns everything", a.owning(a.epoch, all...))
	b.ask("b still waits", b.acknowledging())
	c.ask("c joins during the revocation", c.joining())
	a.ask("a has revoked for b", a.owning(a.epoch, a.owned...))
	b.ask("b gets a part", b.idle())
	c.ask("c gets its partitions", c.idle())
	t.ConsumerState("b waits for the rest", group)
	a.ask("a has revoked for c", a.acknowledging())
	b.ask("b gets the rest", b.acknowledging())
	t.ConsumerState("three members", group)
	b.ask("b leaves", b.at(leaveEpoch))
	t.ConsumerState("after a leave", group)
	b.ask("b leaves again", b.at(leaveEpoch))
	b.ask("b sends a heartbeat after its leave", b.at(4))
	a.ask("a takes over from b", a.idle())
	c.ask("c takes over from b", c.idle())
	a.ask("a leaves", a.at(leaveEpoch))
	c.ask("c leaves", c.at(leaveEpoch))
	t.ConsumerState("no members", group)
	a.ask("a joins the empty group", a.joining())
}

// consumerEpochs sends the epochs that follow lost responses, and wrong ones.
func consumerEpochs(t *Talk, topic string, id [16]byte) {
	const group = "beat-epochs"
	a, b := t.consumer(group, "a", topic), t.consumer(group, "b", topic)
	formGroup(a)
	before, all := a.epoch, a.owned
	b.send(b.joining())
	t.Ask("the response that revokes is lost", 1, a.idle())
	a.ask("an idle heartbeat does not repeat it", a.idle())
	a.ask("a full request repeats it", a.full())
	t.Ask("the response with the next epoch is lost", 1, a.acknowledging())
	t.Ask("the previous epoch without partitions", 1, a.at(before))
	t.Ask("the previous epoch with revoked partitions", 1, a.owning(before, all...))
	t.Ask("the previous epoch with an unknown topic", 1, a.owning(before, ownedTopic{TopicID: strangerID}))
	t.Ask("the previous epoch with no partitions", 1, a.owning(before))
	t.Ask("the previous epoch with a subset", 1, a.owning(before, ownedTopic{TopicID: id, Partitions: []int32{1}}))
	a.ask("the previous epoch in a full request", a.full())
	t.Ask("an older epoch", 1, a.owning(before-1, a.owned...))
	t.AskEach("a later epoch", 0, 1, a.owning(a.epoch+1, a.owned...))
	t.AskEach("an unknown member", 0, 1, t.consumer(group, "nobody").at(a.epoch))
	a.ask("a fenced request removes no member", a.idle())
	a.ask("partitions that were never assigned", a.owning(a.epoch, ownedTopic{TopicID: id, Partitions: []int32{5, 99, -1}}))
	t.ConsumerState("after wrong epochs", group)
}

func consumerRejoin(t *Talk, topic string) {
	const group = "beat-rejoin"
	a, b := t.consumer(group, "a", topic), t.consumer(group, "b", topic)
	formGroup(a)
	a.ask("a stable member joins again", a.joining())
	b.send(b.joining())
	a.send(a.idle())
	a.ask("a revoking member joins again", a.joining())
	b.ask("a waiting member joins again", b.joining())
	t.ConsumerState("after the second joins", group)
	c := t.consumer(group, "0", topic)
	c.send(c.joining())
	a.ask("partitions that are not owned need no revocation", a.owning(a.epoch))
}

func consumerSubscriptions(t *Talk, topic, other string) {
	const group = "beat-subscriptions"
	a, b := t.consumer(group, "a", topic), t.consumer(group, "b", topic)
	formGroup(a, b)
	a.ask("a topic is added", a.subscribing(topic, other))
	a.ask("the same topics in another order", a.subscribing(other, topic))
	b.ask("the other member follows the epoch", b.idle())
	a.ask("a topic is dropped", a.subscribing(other))
	a.ask("all topics are dropped during the revocation", a.subscribing())
	t.ConsumerState("a member without topics is revoking", group)
	a.ask("a topic returns during the revocation", a.subscribing(topic))
	a.ask("the revocation is confirmed", a.acknowledging())
	reconcileAll(a, b)
	moved := a.idle()
	moved.RackID, moved.RebalanceTimeoutMillis = new("rack-1"), 70000
	a.ask("a rack and a rebalance timeout", moved)
	a.send(a.idle())
	t.ConsumerState("the rack is kept", group)
	b.send(b.at(leaveEpoch))
	b.topics = []string{}
	b.ask("a join without topics computes the target", b.joining())
	a.ask("the only subscriber after that join", a.acknowledging())
}

// consumerAssignors shows which assignor a group uses. The random sequences compare what the
// uniform assignor computes for several members.
func consumerAssignors(t *Talk, topic, other string) {
	const group, members = "beat-assignors", "Groups[*].Members[*]*"
	a, b, c := t.consumer(group, "a", topic, other), t.consumer(group, "b", topic), t.consumer(group, "c", topic)
	a.assignor, b.assignor = nil, nil
	a.ask("a join without assignor", a.joining())
	t.ConsumerState("the default assignor", group)
	b.send(b.joining())
	c.send(c.joining())
	t.ConsumerState("one member names an assignor", group)
	for _, member := range []*consumer{a, b} {
		member.assignor = new("uniform")
		member.send(member.full())
	}
	t.Ask("most members name another assignor", 1, describeConsumerGroups(group), members)
	a.send(a.at(leaveEpoch))
	b.send(b.at(leaveEpoch))
	reconcileAll(c)
	t.ConsumerState("these members have left", group)
}
