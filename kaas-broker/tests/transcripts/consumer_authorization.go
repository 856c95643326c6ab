package transcripts

import "github.com/twmb/franz-go/pkg/kmsg"

// consumerAuthorizationScript uses groups and topics that ACLs reserve for another principal.
func consumerAuthorizationScript(t *Talk) {
	const secret, open, visible = "acl-secret", "acl-open", "acl-visible"
	t.Coordinated(open)
	ids := map[string][16]byte{secret: t.Topic(secret, 1), open: t.Topic(open, 1), visible: t.Topic(visible, 1)}
	hidden, watched := t.consumer(secret, "a", open), t.consumer(visible, "a", open)
	earlier := t.consumer("acl-earlier", "a", secret, open)
	for _, member := range []*consumer{hidden, watched, earlier} {
		formGroup(member)
		for _, topic := range []string{secret, open} {
			t.Prepare(9, committing(member.group, member.id, member.epoch, topic, 0, 5))
		}
	}
	const literal, me = kmsg.ACLResourcePatternTypeLiteral, "User:ANONYMOUS"
	t.Rules(
		allowing("User:ada", kmsg.ACLOperationAll, kmsg.ACLResourceTypeTopic, kmsg.ACLResourcePatternTypePrefixed, secret),
		allowing("User:ada", kmsg.ACLOperationAll, kmsg.ACLResourceTypeGroup, literal, secret),
		allowing(me, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, literal, visible),
		allowing(me, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeGroup, literal, visible),
		allowing(me, kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster, literal, "kafka-cluster"),
	)
	t.AskEach("a heartbeat to a denied group", 0, 1, hidden.idle())
	t.Ask("a leave from a denied group", 1, hidden.at(leaveEpoch))
	t.Ask("an invalid request to a denied group", 1, hidden.at(-3))
	t.Ask("a heartbeat with only Describe on the group", 1, watched.idle())
	t.Ask("a denied group and a denied topic", 1, t.consumer(secret, "b", secret).joining())
	t.AskEach("a join with a denied topic", 0, 1, t.consumer(open, "a", open, secret).joining())
	t.Ask("a join with a denied topic that does not exist", 1, t.consumer(open, "a", secret+"-unknown").joining())
	t.Ask("an invalid join with a denied topic", 1, t.consumer(open, "", secret).joining())
	t.Ask("a join with only Describe on the topic", 1, t.consumer(open, "a", visible).joining())
	earlier.ask("an idle heartbeat after the topic was denied", earlier.idle())
	earlier.ask("a full request after the topic was denied", earlier.full())
	pattern := t.consumer("acl-regex", "a").matching("acl-.*")
	pattern.send(pattern.joining())
	pattern.awaitPartitions(2)
	pattern.ask("an expression skips denied topics", pattern.full())

	described := describeConsumerGroups(secret, visible, earlier.group, "acl-unknown")
	described.IncludeAuthorizedOperations = true
	t.AskEach("denied, visible and unknown groups, and one with a denied topic", 0, 1, described)
	t.Ask("a denied and a visible group", 6, describeGroups(secret, visible))
	t.Ask("the groups that may be described", 5, listGroups())
	t.Ask("a denied and a visible group", 2, deleteGroups(secret, visible))
	t.AskEach("a commit to a denied group", 9, 10, commitByID(hidden, hidden.epoch, open, ids[open], 0))
	t.Ask("a commit to a denied group and an unknown topic", 10, commitByID(hidden, hidden.epoch, "", strangerID, 0))
	t.AskEach("a fetch from a denied group", 9, 10, fetchByID(hidden, hidden.epoch, open, ids[open], 0))
	for _, topic := range []string{secret, visible} {
		t.AskEach("a commit to "+topic, 9, 10, commitByID(earlier, earlier.epoch, topic, ids[topic], 0))
		t.AskEach("a fetch of "+topic, 9, 10, fetchByID(earlier, earlier.epoch, topic, ids[topic], 0))
	}
	t.AskEach("all offsets, some of a denied topic", 9, 10, fetchingAll(earlier.group))
}
