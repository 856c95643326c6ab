package transcripts

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type (
	streamsHeartbeat = kmsg.StreamsGroupHeartbeatRequest
	streamsResponse  = kmsg.StreamsGroupHeartbeatResponse
	topology         = kmsg.StreamsGroupHeartbeatRequestTopology
	subtopology      = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology
	copartitionGroup = kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup
	userEndpoint     = kmsg.StreamsGroupHeartbeatRequestUserEndpoint
	clientTag        = kmsg.StreamsGroupHeartbeatRequestClientTag
)

// parseTopology reads subtopologies that are separated by "|", and numbers them. "x" is a source,
// "<x" a repartition source, ">x" a repartition sink and "+x" a changelog. ":3" after an internal
// topic fixes its partition count, and "=" copartitions the inputs before it.
func parseTopology(text string) *topology {
	parsed := &topology{}
	for part := range strings.SplitSeq(text, "|") {
		s := subtopology{SubtopologyID: strconv.Itoa(len(parsed.Subtopologies))}
		var inputs copartitionGroup
		for word := range strings.FieldsSeq(part) {
			name, count, _ := strings.Cut(word[1:], ":")
			partitions, _ := strconv.Atoi(count)
			internal := kmsg.TopicInfo{Topic: name, NumPartitions: int32(partitions)}
			switch word[0] {
			case '<':
				inputs.RepartitionSourceTopics = append(inputs.RepartitionSourceTopics, int16(len(s.RepartitionSourceTopics)))
				s.RepartitionSourceTopics = append(s.RepartitionSourceTopics, internal)
			case '>':
				s.RepartitionSinkTopics = append(s.RepartitionSinkTopics, name)
			case '+':
				s.StateChangelogTopics = append(s.StateChangelogTopics, internal)
			case '=':
				s.CopartitionGroups, inputs = append(s.CopartitionGroups, inputs), copartitionGroup{}
			default:
				inputs.SourceTopics = append(inputs.SourceTopics, int16(len(s.SourceTopics)))
				s.SourceTopics = append(s.SourceTopics, word)
			}
		}
		parsed.Subtopologies = append(parsed.Subtopologies, s)
	}
	return parsed
}

// streamsMember is one thread of a Streams application. It tracks the epochs and the tasks that the
// broker last sent.
type streamsMember struct {
	talk               *Talk
	group, id, process string
	instance           *string
	endpoint           *userEndpoint
	topology           *topology

	epoch, endpointEpoch int32
	active, standby      []kmsg.TaskIDs
}

// streamsMember returns a member with a process of its own, which has not joined yet.
func (t *Talk) streamsMember(group, id, topology string) *streamsMember {
	return &streamsMember{talk: t, group: group, id: id, process: "process-" + id, topology: parseTopology(topology)}
}

// streamsPair returns the members a and b. Both brokers' assignors let the first member keep its
// lowest partitions, so the tasks of two members can be compared exactly.
func (t *Talk) streamsPair(group, topology string) (a, b *streamsMember) {
	return t.streamsMember(group, "a", topology), t.streamsMember(group, "b", topology)
}

// at is a heartbeat with an epoch and no optional field.
func (m *streamsMember) at(epoch int32) *streamsHeartbeat {
	request := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	request.Group, request.MemberID, request.MemberEpoch, request.InstanceID = m.group, m.id, epoch, m.instance
	request.EndpointInformationEpoch = m.endpointEpoch
	return request
}

func (m *streamsMember) idle() *streamsHeartbeat { return m.at(m.epoch) }

func (m *streamsMember) owning(epoch int32, active, standby []kmsg.TaskIDs) *streamsHeartbeat {
	request, none := m.at(epoch), []kmsg.TaskIDs{}
	request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = append(none, active...), append(none, standby...), none
	return request
}

func (m *streamsMember) acknowledging() *streamsHeartbeat {
	return m.owning(m.epoch, m.active, m.standby)
}

func (m *streamsMember) joining() *streamsHeartbeat {
	request := m.owning(0, nil, nil)
	request.RebalanceTimeoutMillis, request.Topology = longTimeout, m.topology
	request.ProcessID, request.UserEndpoint, request.ClientTags = &m.process, m.endpoint, []clientTag{}
	return request
}

// ask records a heartbeat and applies its response.
func (m *streamsMember) ask(name string, request *streamsHeartbeat) {
	m.talk.test.Helper()
	if response, answered := m.talk.Ask(name, 1, request).(*streamsResponse); answered {
		m.apply(response)
	}
}

// send is ask for a heartbeat that is not recorded and must succeed.
func (m *streamsMember) send(request *streamsHeartbeat) *streamsResponse {
	m.talk.test.Helper()
	response := m.talk.Prepare(1, request).(*streamsResponse)
	m.talk.worked("heartbeat of "+m.id+" in "+m.group, response.ErrorCode)
	m.apply(response)
	return response
}

func (m *streamsMember) apply(response *streamsResponse) {
	if response.ErrorCode != 0 {
		return
	}
	m.epoch, m.endpointEpoch = response.MemberEpoch, response.EndpointInformationEpoch
	if response.ActiveTasks != nil {
		m.active, m.standby = response.ActiveTasks, response.StandbyTasks
	}
}

func tasksOf(subtopology string, partitions ...int32) []kmsg.TaskIDs {
	return []kmsg.TaskIDs{{SubtopologyID: subtopology, Partitions: partitions}}
}

// formStreamsGroup joins the members and reconciles them.
func formStreamsGroup(members ...*streamsMember) {
	for _, m := range members {
		m.send(m.joining())
	}
	reconcileStreams(members...)
}

// reconcileStreams allows for a standby that must wait until another has been promoted.
func reconcileStreams(members ...*streamsMember) {
	for range 2 * reconciliationRounds {
		for _, m := range members {
			m.send(m.acknowledging())
		}
	}
}

func describeStreamsGroups(groups ...string) *kmsg.StreamsGroupDescribeRequest {
	return &kmsg.StreamsGroupDescribeRequest{Groups: groups}
}

// StreamsState records the description of a streams group, without its topology.
func (t *Talk) StreamsState(name, group string) {
	t.test.Helper()
	t.Ask(name, 1, describeStreamsGroups(group), "-*.Topology.*")
}

func (t *Talk) streamsGroup(group string) kmsg.StreamsGroupDescribeResponseGroup {
	t.test.Helper()
	return t.Prepare(1, describeStreamsGroups(group)).(*kmsg.StreamsGroupDescribeResponse).Groups[0]
}

// statefulTopology creates a source and its changelog, and returns a topology of the two.
func (t *Talk) statefulTopology(source string, partitions int32) string {
	t.Coordinated(source)
	t.Topic(source, partitions)
	t.Topic(source+"-changelog", partitions)
	return source + " +" + source + "-changelog"
}

// sortStreamsResponse sorts what Apache Kafka fills from hash maps.
func sortStreamsResponse(response *streamsResponse) {
	slices.SortFunc(response.PartitionsByUserEndpoint, func(a, b kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint) int {
		return cmp.Compare(a.UserEndpoint.Host, b.UserEndpoint.Host)
	})
	const missing = "Internal topics are missing: "
	for i, status := range response.Status {
		if list, found := strings.CutPrefix(status.StatusDetail, missing); found {
			list, _, _ = strings.Cut(list, ";")
			sorted := strings.Join(slices.Sorted(strings.SplitSeq(list, ", ")), ", ")
			response.Status[i].StatusDetail = missing + sorted + status.StatusDetail[len(missing)+len(list):]
		}
	}
}
