package transcripts

import "github.com/twmb/franz-go/pkg/kmsg"

// kafka44Scripts are about what came with Kafka 4.4.
func kafka44Scripts() []Script {
	creating := map[string]string{"errors.deadletterqueue.auto.create.topics.enable": "true", "errors.deadletterqueue.topic.name.prefix": "", "num.partitions": "2"}
	return []Script{
		{Name: "api-versions-v5", Kafka: kafka44, Run: apiVersionsV5Script},
		{Name: "delete-groups-v3", Kafka: kafka44, Run: deleteGroupsV3Script},
		{Name: "txn-offset-commit-v6", Kafka: kafka44, Run: txnOffsetCommitV6Script},
		{Name: "dead-letters", Kafka: kafka44, Run: deadLettersScript},
		{Name: "dead-letter-creation", Kafka: kafka44, Run: deadLetterCreationScript, Settings: creating, InMemory: true},
	}
}

func apiVersionsV5Script(t *Talk) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "transcripts", "1.0"
	t.Ask("the keys of this broker", 5, request, append(otherKeys(76, 77, 78, 79, 88, 89, 90, 91, 92), "-*Features[*")...)
	cluster := t.Prepare(13, metadataRequest()).(*kmsg.MetadataResponse).ClusterID
	for _, c := range []struct {
		name    string
		cluster *string
		node    int32
	}{
		{"this broker", cluster, 0},
		{"another cluster", new("other"), 0},
		{"an empty cluster id", new(""), 0},
		{"another node", cluster, 1},
		{"a negative node", cluster, -2},
		{"only the cluster", cluster, -1},
		{"only the node", nil, 0},
	} {
		request.ClusterID, request.NodeID = c.cluster, c.node
		t.Ask(c.name, 5, request, "-ApiKeys[*", "-*Features[*")
	}
	request.ClusterID, request.ClientSoftwareName = new("other"), "two words"
	t.Ask("another cluster and an invalid software name", 5, request)
}

func deleteGroupsV3Script(t *Talk) {
	const group = "delete-groups-v3"
	t.Coordinated(group)
	t.Topic(group, 1)
	t.Ask("an unknown group", 3, deleteGroups(group+"-unknown"))
	t.Ask("an empty id", 3, deleteGroups(""))
	member, generation := t.Stable(group, "member", "range")
	t.Ask("a stable group", 3, deleteGroups(group))
	t.Prepare(8, committing(group, member, generation, group, 0, 1))
	t.Prepare(5, leaving(group, member, ""))
	t.Ask("an empty group", 3, deleteGroups(group))
	worker := t.queue(group + "-share")
	t.Ask("a share group with a member", 3, deleteGroups(worker.group))
}

func txnOffsetCommitV6Script(t *Talk) {
	const name = "txn-offset-commit-v6"
	t.Coordinated(name)
	id, p := t.Topic(name, 1), t.transactional(name, "producer")
	stage := func(group, member string, generation int32) *kmsg.TxnOffsetCommitRequest {
		request := staging(p, group, name, 0, 7)
		request.Topics[0].TopicID, request.MemberID, request.Generation = id, member, generation
		return request
	}
	t.Ask("a standalone consumer", 6, stage(name, "", simple))
	request := stage(name, "", simple)
	request.Topics[0].Partitions[0].Partition = 1
	t.Ask("an unknown partition", 6, request)
	request.Topics[0].TopicID = strangerID
	t.Ask("an unknown topic", 6, request)
	request.Topics[0].TopicID = [16]byte{}
	t.Ask("an ID of zeros", 6, request)
	t.Ask("a member of an unknown group", 5, stage(name+"-unknown", "a", 1))
	t.Ask("a member of an unknown group", 6, stage(name+"-also-unknown", "a", 1))

	a := t.consumer(name+"-consumers", "a", name)
	formGroup(a)
	t.AskEach("a consumer", 5, 6, stage(a.group, a.id, a.epoch))
	t.AskEach("a later epoch", 5, 6, stage(a.group, a.id, a.epoch+1))
	t.AskEach("an earlier epoch", 5, 6, stage(a.group, a.id, a.epoch-1))
	t.AskEach("an unknown consumer", 5, 6, stage(a.group, "b", a.epoch))
	member, generation := t.Stable(name+"-classic", "member", "range")
	t.AskEach("a later generation", 5, 6, stage(name+"-classic", member, generation+1))
	t.AskEach("a share group", 5, 6, stage(t.queue(name+"-share").group, "", simple))
	t.Ask("another producer id", 6, func() kmsg.Request { r := stage(name+"-other", "", simple); r.ProducerID++; return r }())
	t.endV2("the commit", p, true)
	t.Completed(name)
	t.Ask("the offsets", 8, fetchingAll(name))
}
