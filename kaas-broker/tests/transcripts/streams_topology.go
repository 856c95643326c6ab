package transcripts

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsTopologyScript joins with valid and invalid topologies. Sources are named for their
// partition counts.
func streamsTopologyScript(t *Talk) {
	t.masks.messages = true
	t.Coordinated("topology")
	t.Topic("two", 2)
	t.Topic("also-two", 2)
	t.Topic("three", 3)
	streamsUnusableTopologies(t)
	streamsMalformedTopologies(t)
	streamsPartitionCounts(t)
	streamsInternalTopics(t)
	streamsTopicChanges(t)
	streamsTopologyEpochs(t)
}

// joinAlone records a join to a new group, and whether the group exists afterwards.
func (t *Talk) joinAlone(name string, sent *topology) {
	m := t.streamsMember(fmt.Sprint("topology-", len(t.exchanges)), "a", "")
	m.topology = sent
	m.ask(name, m.joining())
	t.Ask(name, 1, describeStreamsGroups(m.group), "-*.Members*", "-*.Topology*")
}

func streamsUnusableTopologies(t *Talk) {
	for _, text := range []string{
		"__consumer_offsets", "two +__transaction_state >__share_group_state", "a/b <__consumer_offsets",
		"a/b", "two +c/c <b/b >a/a | . .. a/a", "two +", "two +log:2", "two +log:-1", "a/b +log:2",
		"", "two | +log", "two <unwritten", "<x >y | <y >x", "<x >x", "<x >y | <y", "absent <unwritten",
		"two >x | <x:-1", "two +log +log", "two >x | <x <x", "two two", "two | two", "two +two", "two >unread",
		"absent", "two d c | b b", "e d c b a", "__cluster_metadata", "absent two three =",
		"two three =", "two >x | three <x:2 =", "two >x >y | <x:2 <y:3 =", "two +three", "two >three | <three",
		"two >three | <three:4", "two +absent +three",
	} {
		t.joinAlone("'"+text+"'", parseTopology(text))
	}
	t.joinAlone("a name of 250 characters", parseTopology(strings.Repeat("n", 250)))
	t.joinAlone("no subtopologies", &topology{})
	t.joinAlone("a negative topology epoch", &topology{Epoch: -1, Subtopologies: parseTopology("two").Subtopologies})
	t.joinAlone("more than 100,000 tasks", parseTopology("two >huge | <huge:2000000000"))
}

func streamsMalformedTopologies(t *Talk) {
	for _, c := range []struct {
		name   string
		change func(*subtopology)
	}{
		{"a source pattern", func(s *subtopology) { s.SourceTopicRegex = []string{"t.*"} }},
		{"a subtopology id twice", func(s *subtopology) { s.SubtopologyID = "1" }},
		{"an empty subtopology id", func(s *subtopology) { s.SubtopologyID = "" }},
		{"an empty copartition group", func(s *subtopology) { s.CopartitionGroups[0].SourceTopics = nil }},
		{"a source index out of range", func(s *subtopology) { s.CopartitionGroups[0].SourceTopics[0] = 1 }},
		{"a negative source index", func(s *subtopology) { s.CopartitionGroups[0].SourceTopics[0] = -1 }},
		{"a repartition index out of range", func(s *subtopology) { s.CopartitionGroups[0].RepartitionSourceTopics = []int16{0} }},
		{"a pattern index out of range", func(s *subtopology) { s.CopartitionGroups[0].SourceTopicRegex = []int16{0} }},
		{"a setting twice", func(s *subtopology) {
			s.StateChangelogTopics[0].Configs = []kmsg.TopicInfoConfig{{Key: "retention.ms", Value: "1"}, {Key: "retention.ms", Value: "2"}}
		}},
		{"a topology of 5 MB", func(s *subtopology) {
			for i := range 20_000 {
				s.RepartitionSinkTopics = append(s.RepartitionSinkTopics, fmt.Sprintf("%0249d", i))
			}
		}},
	} {
		sent := parseTopology("two = +also-two | three")
		c.change(&sent.Subtopologies[0])
		t.joinAlone(c.name, sent)
	}
}

// streamsPartitionCounts lets the broker create internal topics. "$" stands for the group's prefix.
func streamsPartitionCounts(t *Talk) {
	for i, text := range []string{
		"two three +$log", "two also-two = three", "two three >$x | <$x +$log", "<$y +$log | <$x >$y | three >$x",
		"two >$x | <$x:4 >$y | <$y", "<$x:2", "three >$x | two <$x = +$log", "two >$x | three >$y | <$x <$y =",
		"three >$x >$y | <$x:1 <$y =", "three >$x | two <$x = >$y | <$y", "two <$x >$x",
		"two >$x | three >$x | <$x", "two <$x >$y | three >$x | <$y", "two >$x >$y >$z | <$x <$y = | <$z:1",
		"three +$log | two +$log",
	} {
		group := fmt.Sprint("counts", i)
		m := t.streamsMember(group, "a", strings.ReplaceAll(text, "$", group+"-"))
		m.ask("'"+text+"' joins", m.joining())
		m.awaitInternalTopics()
		m.ask("'"+text+"' is ready", m.idle())
		t.Ask("'"+text+"' is ready", 1, describeStreamsGroups(group), "-*.Members*")
	}
}

// awaitInternalTopics sends no heartbeat, which could see only some of the topics and raise the
// epoch.
func (m *streamsMember) awaitInternalTopics() {
	for _, s := range m.topology.Subtopologies {
		for _, topics := range [][]kmsg.TopicInfo{s.RepartitionSourceTopics, s.StateChangelogTopics} {
			for _, topic := range topics {
				m.talk.poll("the topic "+topic.Topic, func() bool {
					return m.talk.Prepare(12, metadataRequest(topic.Topic)).(*kmsg.MetadataResponse).Topics[0].ErrorCode == 0
				})
				m.talk.Learn(topic.Topic) // Kafka tells its coordinator only after it has created the logs
			}
		}
	}
	m.talk.Settle()
}

func streamsInternalTopics(t *Talk) {
	member := func(group string, replicas int16, key, value string) *streamsMember {
		m := t.streamsMember(group, "a", "two +"+group+"-log")
		log := &m.topology.Subtopologies[0].StateChangelogTopics[0]
		log.ReplicationFactor, log.Configs = replicas, []kmsg.TopicInfoConfig{{Key: key, Value: value}}
		return m
	}
	t.Topic("existing-log", 2)
	for _, m := range []*streamsMember{
		member("compacted", 1, "cleanup.policy", "compact"), member("default-replicas", -1, "retention.ms", "-1"),
		member("existing", 0, "cleanup.policy", "compact"),
	} {
		m.send(m.joining())
		m.awaitInternalTopics()
		t.Ask(m.group+" before the next heartbeat", 1, describeStreamsGroups(m.group), "-*.Members*")
		m.ask(m.group, m.idle())
		t.Ask(m.group, 4, describeConfigs(kmsg.ConfigResourceTypeTopic, m.group+"-log", "cleanup.policy", "retention.ms"))
	}
	for _, m := range []*streamsMember{
		member("unknown-setting", 0, "no.such.key", "1"), member("invalid-value", 0, "retention.ms", "soon"),
		member("negative-replicas", -2, "retention.ms", "1"),
	} {
		m.send(m.joining())
		t.poll("the failure of "+m.group, func() bool { return strings.Contains(m.send(m.idle()).Status[0].StatusDetail, ";") })
		m.ask(m.group, m.idle())
	}
}

func streamsTopicChanges(t *Talk) {
	const source, log = "changing", "changing-log"
	m := t.streamsMember(source, "a", source+" +"+log)
	step := func(name string, change kmsg.Request) {
		t.Prepare(3, change)
		t.Settle()
		m.ask(name, m.acknowledging())
		m.ask(name+", acknowledged", m.acknowledging())
		t.Ask(name, 1, describeStreamsGroups(m.group), "-*.Members*")
	}
	t.Topic(log, 2)
	m.send(m.joining())
	m.ask("unknown tasks while the group is not ready", m.owning(m.epoch, tasksOf("9", 9), nil))
	step("the source is created", createTopics(newTopic(source, 2, 1)))
	step("the source grows", createPartitions(morePartitions(source, 3)))
	step("the changelog grows", createPartitions(morePartitions(log, 3)))
	t.Prepare(3, deleteNamed(source))
	step("the source is replaced", createTopics(newTopic(source, 3, 1)))
	t.Prepare(3, deleteNamed(log))
	t.Settle()
	m.ask("the changelog is deleted", m.idle())
	m.awaitInternalTopics()
	m.ask("the changelog is created again", m.acknowledging())
	reconcileStreams(m)
	step("the source is deleted", deleteNamed(source))
}

func streamsTopologyEpochs(t *Talk) {
	const group, text = "topology-epochs", "two also-two | two"
	member := func(id, text string, epoch int32) *streamsMember {
		m := t.streamsMember(group, id, text)
		m.topology.Epoch = epoch
		return m
	}
	a, stale := member("a", text, 5), member("b", "three", 4)
	formStreamsGroup(a)
	t.Ask("another topology", 1, member("b", "three", 5).joining())
	t.Ask("a higher topology epoch", 1, member("b", text, 6).joining())
	t.Ask("sources in another order", 1, member("a", "also-two two | two", 5).joining())
	parts := a.topology.Subtopologies
	parts[0], parts[1] = parts[1], parts[0]
	a.ask("subtopologies in another order", a.joining())
	stale.ask("a lower topology epoch", stale.joining())
	reconcileStreams(a, stale)
	stale.ask("the member stays stale", stale.idle())
	t.StreamsState("a stale member has tasks", group)
	a.send(a.at(leaveEpoch))
	stale.send(stale.at(leaveEpoch))
	t.Ask("another topology for an empty group", 1, member("c", "three", 5).joining())
}
