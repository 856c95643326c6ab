package transcripts

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// sequenceSteps is the number of requests in a random sequence.
const sequenceSteps = 80

// The topics of the random sequences. The 12 partitions of x and y divide evenly among up to four
// members. Topic z exists only at times, and is recorded as w once it is deleted.
const (
	randomX, partitionsOfX = "x", 7
	randomY, partitionsOfY = "y", 5
	randomZ                = "z"
)

func consumerRandomScript(t *Talk) {
	t.Coordinated("random")
	t.compareSeeds(t.randomTopics(), 1, 36)
}

// compareSeeds records a sequence for each of count seeds, and a uniform one for every third.
// Between the phases of the sequences, topic z appears, grows, vanishes and returns. For two
// phases, every third group may not compute a target assignment.
func (t *Talk) compareSeeds(topics map[string][16]byte, first uint64, count int) {
	const interval = "consumer.assignment.interval.ms"
	sequences := startSequences(t, topics, first, count)
	var delayed []string
	for _, s := range sequences {
		if s.seed%3 == 0 {
			delayed = append(delayed, s.members[0].group)
			uniformSequence(t, s.seed)
		}
	}
	// Apache Kafka's coordinator learns of a change some time after the broker has.
	witness := t.consumer("witness", "a", randomZ)
	formGroup(witness)
	var z [16]byte
	phases := []func(){
		func() {},
		func() {
			z = t.Topic(randomZ, 2)
			witness.awaitPartitions(2)
		},
		func() {
			t.Prepare(3, createPartitions(morePartitions(randomZ, 4)))
			witness.awaitPartitions(4)
			t.groupSetting(interval, longTimeout, delayed...)
		},
		func() {
			t.Prepare(6, deleteNamed(randomZ))
			witness.awaitPartitions(0)
			t.Settle()
			t.masks.names[z] = "w"
		},
		func() {
			t.Topic(randomZ, 3)
			witness.awaitPartitions(3)
			t.groupSetting(interval, 0, delayed...)
		},
	}
	for _, begin := range phases {
		begin()
		advance(sequences, sequenceSteps/len(phases))
	}
	t.recordSequences(sequences)
}

func (t *Talk) randomTopics() map[string][16]byte {
	return map[string][16]byte{randomX: t.Topic(randomX, partitionsOfX), randomY: t.Topic(randomY, partitionsOfY)}
}

// sequence sends seeded random requests to one group. With the range assignor and member ids that
// the client chooses, each answer is a function of the requests before it.
//
// Each request depends on earlier answers, so only the first difference is significant.
type sequence struct {
	talk    *Talk
	seed    uint64
	random  *rand.Rand
	topics  map[string][16]byte
	members []*consumer
	// classic are members of the classic protocol, with even seeds. The first of members then never
	// leaves: a downgrade would make JoinGroup wait.
	classic []*classicConsumer
	// active maps each instance id in use to its member id.
	active map[string]string
	steps  steps
}

func (t *Talk) recordSequences(sequences []*sequence) {
	for _, s := range sequences {
		s.describe()
		t.recordSteps(fmt.Sprint("seed ", s.seed), s.steps)
	}
}

func startSequences(t *Talk, topics map[string][16]byte, first uint64, count int) []*sequence {
	var sequences []*sequence
	for seed := first; seed < first+uint64(count); seed++ {
		s := &sequence{talk: t, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), topics: topics, active: map[string]string{}}
		group := fmt.Sprint("random-", seed)
		for _, id := range []string{"a", "c", "s0", "t0"}[:2+s.random.IntN(3)] {
			member := t.consumer(group, id, randomX, randomY, randomZ)
			if len(id) > 1 {
				member.static(id[:1])
			}
			s.members = append(s.members, member)
		}
		if seed%2 == 0 {
			s.classic = []*classicConsumer{t.classicConsumer(group, "b", randomX), t.classicConsumer(group, "d", randomY, randomZ)}
		}
		s.heartbeat("join", s.members[0], s.members[0].joining())
		sequences = append(sequences, s)
	}
	return sequences
}

func advance(sequences []*sequence, count int) {
	for _, s := range sequences {
		for range count {
			s.step()
		}
	}
}

func (s *sequence) step() {
	member := s.members[s.random.IntN(len(s.members))]
	switch roll := s.random.IntN(100); {
	case roll < 4:
		s.describe()
	case roll < 30 && s.classic != nil:
		s.classicStep(s.classic[s.random.IntN(len(s.classic))])
	case roll >= 85:
		s.offsets(member.id, member.epoch)
	case member.epoch <= 0 && s.random.IntN(8) > 0:
		s.join(member)
	default:
		s.memberStep(member)
	}
}

// join gives a static member a new member id half of the time, as a restarted client has.
func (s *sequence) join(member *consumer) {
	if member.instance != nil && s.random.IntN(2) == 0 {
		restarted := *member
		restarted.id = *member.instance + strconv.Itoa(s.random.IntN(10))
		if s.heartbeat("join", &restarted, restarted.joining()) {
			*member = restarted
		}
		return
	}
	s.heartbeat("join", member, member.joining())
}

func (s *sequence) memberStep(member *consumer) {
	epoch := max(member.epoch, 1)
	var request *consumerHeartbeat
	kind := "beat"
	switch roll := s.random.IntN(100); {
	case roll < 36:
		request = member.owning(epoch, member.owned...)
	case roll < 52:
		request = member.at(epoch)
	case roll < 60:
		kind, request = "full", member.full()
	case roll < 66:
		request = member.owning(epoch, s.somePartitions()...)
	case roll < 74:
		request = member.owning(max(epoch+int32(s.random.IntN(4))-2, 1), member.owned...)
	case roll < 86:
		request = member.subscribing(s.someTopics()...)
		if s.random.IntN(2) == 0 {
			request.Topics = member.owned
		}
	case roll < 90 || s.classic != nil && member == s.members[0]:
		s.join(member)
		return
	case roll < 96 && member.instance != nil:
		request = member.at(staticLeaveEpoch)
	default:
		request = member.at(leaveEpoch)
	}
	s.heartbeat(kind, member, request)
}

func (s *sequence) someTopics() []string {
	return slices.DeleteFunc([]string{randomX, randomY, randomZ}, func(string) bool { return s.random.IntN(3) == 0 })
}

func (s *sequence) somePartitions() []ownedTopic {
	topic, partition := s.somePartition()
	return []ownedTopic{{TopicID: s.topics[topic], Partitions: []int32{partition}}}[:s.random.IntN(2)]
}

func (s *sequence) somePartition() (topic string, partition int32) {
	if partition = s.random.Int32N(partitionsOfX + partitionsOfY); partition < partitionsOfX {
		return randomX, partition
	}
	return randomY, partition - partitionsOfX
}

// heartbeat records a heartbeat and reports whether it succeeded. One response in ten is lost: the
// member does not apply it.
func (s *sequence) heartbeat(kind string, member *consumer, request *consumerHeartbeat) bool {
	// Two kinds of join are avoided, because deviations/consumer.txt lists them.
	if request.MemberEpoch == 0 && len(request.SubscribedTopicNames) == 0 {
		member.topics = []string{randomX}
		request.SubscribedTopicNames = member.topics
	}
	if request.MemberEpoch == 0 && member.instance != nil && s.active[*member.instance] == member.id {
		s.heartbeat("beat", member, member.at(staticLeaveEpoch))
	}
	text := fmt.Sprintf("%s %s %d", member.id, kind, request.MemberEpoch)
	if request.SubscribedTopicNames != nil {
		text += " to " + topicsText(request.SubscribedTopicNames)
	}
	if request.Topics != nil && request.MemberEpoch != 0 {
		text += " has " + s.ownedText(request.Topics)
	}
	response := s.talk.Prepare(1, request).(*kmsg.ConsumerGroupHeartbeatResponse)
	if response.ErrorCode != 0 {
		s.steps.add(text, errorFields(response.ErrorCode)...)
		if s.random.IntN(2) == 0 {
			member.epoch, member.owned = 0, []ownedTopic{}
		}
		return false
	}
	if member.instance != nil {
		s.active[*member.instance] = member.id
		if response.MemberEpoch < 0 {
			delete(s.active, *member.instance)
		}
	}
	fields := []Field{{"epoch", strconv.Itoa(int(response.MemberEpoch))}}
	if response.Assignment != nil {
		fields = append(fields, Field{"gets", s.ownedText(assignmentOf(response))})
	}
	s.steps.add(text, fields...)
	if s.random.IntN(10) > 0 {
		member.apply(response)
	}
	return true
}

// offsets commits or fetches with an epoch near the member's own.
func (s *sequence) offsets(id string, epoch int32) {
	member := s.talk.consumer(s.members[0].group, id)
	epoch = max(epoch+[]int32{0, 0, -1, -1, -2, -4, 1}[s.random.IntN(7)], 0)
	topic, partition := s.somePartition()
	text := fmt.Sprintf(" %d %s%d", epoch, topic, partition)
	if s.random.IntN(4) > 0 {
		response := s.talk.Prepare(10, commitByID(member, epoch, topic, s.topics[topic], partition)).(*kmsg.OffsetCommitResponse)
		s.steps.add(id+" commit"+text, errorFields(response.Topics[0].Partitions[0].ErrorCode)...)
		return
	}
	group := s.talk.Prepare(10, fetchByID(member, epoch, topic, s.topics[topic], partition)).(*kmsg.OffsetFetchResponse).Groups[0]
	fields := errorFields(group.ErrorCode)
	for _, fetched := range group.Topics {
		fields = append(fields, Field{"offset", strconv.FormatInt(fetched.Partitions[0].Offset, 10)})
	}
	s.steps.add(id+" fetch"+text, fields...)
}

func (s *sequence) classicStep(member *classicConsumer) {
	switch roll := s.random.IntN(100); {
	case roll < 35 || member.generation == 0:
		s.classicJoin(member)
	case roll < 60:
		response := s.talk.Prepare(5, member.syncing()).(*kmsg.SyncGroupResponse)
		member.apply(response)
		fields := errorFields(response.ErrorCode)
		if response.ErrorCode == 0 {
			fields = []Field{{"gets", classicOwnedText(member)}}
		}
		s.steps.add(fmt.Sprint(member.id, " SyncGroup ", member.generation), fields...)
	case roll < 82:
		response := s.talk.Prepare(4, member.heartbeat()).(*kmsg.HeartbeatResponse)
		s.steps.add(fmt.Sprint(member.id, " Heartbeat ", member.generation), errorFields(response.ErrorCode)...)
	case roll < 93:
		s.offsets(member.id, member.generation)
	default:
		response := s.talk.Prepare(2, leaving(member.group, member.id, "")).(*kmsg.LeaveGroupResponse)
		s.steps.add(member.id+" LeaveGroup", errorFields(response.ErrorCode)...)
		member.generation, member.subscription.OwnedPartitions = 0, nil
	}
}

func (s *sequence) classicJoin(member *classicConsumer) {
	switch s.random.IntN(6) {
	case 0:
		member.subscription.Topics = s.someTopics()
	case 1, 2:
		member.subscription.OwnedPartitions = nil
	}
	if member.generation == 0 && len(member.subscription.Topics) == 0 {
		member.subscription.Topics = []string{randomX} // as in heartbeat
	}
	text := fmt.Sprintf("%s JoinGroup to %s has %s", member.id, topicsText(member.subscription.Topics), classicOwnedText(member))
	response := s.talk.Prepare(9, member.joining()).(*kmsg.JoinGroupResponse)
	member.apply(response)
	s.steps.add(text, append(errorFields(response.ErrorCode), Field{"epoch", strconv.Itoa(int(response.Generation))})...)
}

// describe records the state, the group and assignment epochs, and each member's epoch, assignment
// and target assignment.
func (s *sequence) describe() {
	group := s.talk.consumerGroup(s.members[0].group)
	fields := append(errorFields(group.ErrorCode), Field{"state", fmt.Sprint(group.State, " ", group.Epoch, " ", group.AssignmentEpoch)})
	slices.SortFunc(group.Members, func(a, b kmsg.ConsumerGroupDescribeResponseGroupMember) int {
		return strings.Compare(a.MemberID, b.MemberID)
	})
	for _, member := range group.Members {
		fields = append(fields, Field{member.MemberID, fmt.Sprintf("%d %s>%s", member.MemberEpoch, describedText(member.Assignment), describedText(member.TargetAssignment))})
	}
	s.steps.add("describe", fields...)
}
