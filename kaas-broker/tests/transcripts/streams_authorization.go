package transcripts

import "github.com/twmb/franz-go/pkg/kmsg"

// streamsAuthorizationScript uses groups and topics that ACLs reserve for another principal.
func streamsAuthorizationScript(t *Talk) {
	const secret, open, visible = "secret", "open", "visible"
	t.masks.messages = true
	t.Coordinated(open)
	for _, topic := range []string{secret, open, visible} {
		t.Topic(topic, 1)
	}
	hidden, watched := t.streamsMember(secret, "a", open), t.streamsMember(visible, "a", open)
	earlier := t.streamsMember("earlier", "a", secret)
	formStreamsGroup(hidden, watched, earlier)
	const literal, prefixed, me = kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed, "User:ANONYMOUS"
	t.Rules(
		allowing("User:ada", kmsg.ACLOperationAll, kmsg.ACLResourceTypeTopic, prefixed, secret),
		allowing("User:ada", kmsg.ACLOperationAll, kmsg.ACLResourceTypeGroup, literal, secret),
		allowing(me, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, prefixed, visible),
		allowing(me, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeGroup, literal, visible),
		allowing(me, kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster, literal, "kafka-cluster"),
	)
	t.AskEach("a denied group", 0, 1, hidden.idle())
	t.Ask("an invalid request to a denied group", 1, hidden.at(-3))
	t.Ask("only Describe on the group", 1, watched.idle())
	t.Ask("a heartbeat after the topic was denied", 1, earlier.idle())
	for _, text := range []string{
		secret, "secret-absent", "open >secret", "open <secret", "open +secret", "secret a/b", "secret +log:1",
		visible, "open +visible-log +open-log",
	} {
		t.joinAlone("'"+text+"'", parseTopology(text))
	}
	allowed := t.streamsMember(open, "a", "open +allowed-log")
	allowed.ask("Create on the topic", allowed.joining())
	allowed.awaitInternalTopics()
	t.Ask("no topic is created unless all may be", 4, describeConfigs(kmsg.ConfigResourceTypeTopic, "open-log", "cleanup.policy"))
	described := describeStreamsGroups(secret, visible, earlier.group, "unknown")
	described.IncludeAuthorizedOperations = true
	t.AskEach("denied, visible and unknown groups, and one with a denied topic", 0, 1, described)
}
