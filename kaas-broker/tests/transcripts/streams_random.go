package transcripts

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// pairSource is the source of a streamsSequence's stateful subtopology.
const pairSource = "pair"

func streamsRandomScript(t *Talk) { t.streamsSequences(1, 10) }

// streamsSequences records two sequences for each of count seeds.
func (t *Talk) streamsSequences(first uint64, count int) {
	t.Topic("plain", 2)
	pair, larger := t.statefulTopology(pairSource, 4)+" | plain", t.statefulTopology("larger", 10)+" | plain"
	for seed := first; seed < first+uint64(count); seed++ {
		s := t.streamsSequence(seed, pairSource, pair)
		s.advance(sequenceSteps)
		s.record()
		streamsBalanceSequence(t, seed, larger)
	}
}

// streamsRestartScript restarts the broker in the middle of random sequences.
func streamsRestartScript(t *Talk) {
	const source = "resumed"
	topology := t.statefulTopology(source, 4)
	waiting := t.streamsMember("resumed-not-ready", "a", "absent")
	formStreamsGroup(waiting)
	var sequences []*streamsSequence
	for seed := range uint64(6) {
		sequences = append(sequences, t.streamsSequence(1000+seed, source, topology))
		sequences[seed].advance(sequenceSteps / 2)
	}
	t.Restart()
	t.Coordinated(source)
	t.Learn(source)
	t.StreamsState("a group that is not ready", waiting.group)
	waiting.ask("a group that is not ready", waiting.idle())
	for _, s := range sequences {
		s.describe()
		s.advance(sequenceSteps / 2)
		s.record()
	}
}

// streamsSequence has two members send random heartbeats and commits, and lose some responses.
type streamsSequence struct {
	talk          *Talk
	random        *rand.Rand
	group, source string
	members       [2]*streamsMember
	assigned      map[string]string // the tasks that were last sent, by member id
	epochs        map[string]int32  // the same for epochs, even if the response was lost
	steps         steps
}

func (t *Talk) streamsSequence(seed uint64, source, topology string) *streamsSequence {
	s := &streamsSequence{talk: t, random: rand.New(rand.NewPCG(seed, 1071)), group: fmt.Sprint("seed-", seed), source: source}
	a, b := t.streamsPair(s.group, topology)
	if s.random.IntN(3) == 0 {
		b.process = a.process
	}
	if s.random.IntN(2) == 0 {
		a.instance = new("one")
	}
	s.members, s.assigned, s.epochs = [2]*streamsMember{a, b}, map[string]string{}, map[string]int32{}
	return s
}

func (s *streamsSequence) record() {
	s.talk.recordStepsOf(kmsg.StreamsGroupHeartbeat, 1, s.group, s.steps)
}

func (s *streamsSequence) advance(count int) {
	for range count {
		i := s.random.IntN(2)
		s.step(s.members[i], s.members[1-i])
	}
}

// step avoids what testdata/deviations lists, because nothing after a difference could be compared.
func (s *streamsSequence) step(m, other *streamsMember) {
	switch n := s.random.IntN(20); {
	case m.epoch <= 0 || n == 0 && m.instance == nil:
		if m.epoch < 0 {
			m.id = fmt.Sprint(m.id[:1], len(s.steps))
		}
		if other.epoch > 0 && len(other.active) == 0 { // two members without tasks could get either half
			other.apply(s.heartbeat("idles", other.at(s.epochs[other.id])))
		}
		m.apply(s.heartbeat("joins", m.joining()))
	case n == 1 && m.instance != nil && len(m.active) > 0:
		m.apply(s.heartbeat("leaves to return", m.at(staticLeaveEpoch)))
	case n <= 2:
		if other.epoch > 0 { // Kafka would return tasks that are being revoked one heartbeat later
			other.apply(s.heartbeat("releases", other.owning(s.epochs[other.id], nil, nil)))
		}
		m.apply(s.heartbeat("leaves", m.at(leaveEpoch)))
	case n == 3 && len(m.standby) == 0: // only kaas excuses a missed promotion
		s.heartbeat("loses the response", m.acknowledging())
	case n <= 4:
		active := tasksOf("0", s.random.Int32N(4))
		m.apply(s.heartbeat("claims "+tasksText(active, nil), m.owning(m.epoch+1-s.random.Int32N(3), active, nil)))
	case n == 5:
		request := m.idle()
		request.RackID = new(strconv.Itoa(s.random.IntN(2)))
		m.apply(s.heartbeat("moves to rack "+*request.RackID, request))
	case n <= 8:
		epoch, partition := m.epoch-s.random.Int32N(3), s.random.Int32N(4)
		response := s.talk.Prepare(9, m.committing(epoch, s.source, partition)).(*kmsg.OffsetCommitResponse)
		s.steps.add(fmt.Sprintf("%s@%d commits %d", m.id, epoch, partition), errorFields(response.Topics[0].Partitions[0].ErrorCode)...)
	case n <= 10:
		s.describe()
	case n <= 13:
		m.apply(s.heartbeat("idles", m.idle()))
	default:
		m.apply(s.heartbeat("acknowledges", m.acknowledging()))
	}
}

func (s *streamsSequence) heartbeat(kind string, request *streamsHeartbeat) *streamsResponse {
	response := s.talk.Prepare(1, request).(*streamsResponse)
	fields := errorFields(response.ErrorCode)
	if fields == nil {
		s.epochs[request.MemberID] = response.MemberEpoch
		fields = []Field{{"epoch", strconv.Itoa(int(response.MemberEpoch))}}
	}
	// Only kaas repeats an assignment to a member that reports other tasks (see
	// testdata/deviations). The member ignores that here, or the two sequences would diverge.
	tasks := tasksText(response.ActiveTasks, response.StandbyTasks)
	reportsOthers := request.MemberEpoch > 0 && request.ActiveTasks != nil && tasksText(request.ActiveTasks, request.StandbyTasks) != tasks
	if reportsOthers && tasks == s.assigned[request.MemberID] {
		response.ActiveTasks = nil
	}
	if response.ActiveTasks != nil {
		fields, s.assigned[request.MemberID] = append(fields, Field{"tasks", tasks}), tasks
	}
	s.steps.add(fmt.Sprintf("%s@%d %s", request.MemberID, request.MemberEpoch, kind), fields...)
	return response
}

func (s *streamsSequence) describe() {
	group := s.talk.streamsGroup(s.group)
	var members []string
	for _, m := range group.Members {
		members = append(members, fmt.Sprintf("(%s@%d %s to %s)", m.MemberID, m.MemberEpoch,
			tasksText(m.Assignment.ActiveTasks, m.Assignment.StandbyTasks), tasksText(m.TargetAssignment.ActiveTasks, m.TargetAssignment.StandbyTasks)))
	}
	s.steps.add("describe", Field{group.State, fmt.Sprint(group.Epoch, group.AssignmentEpoch)}, Field{"members", topicsText(members)})
}

// tasksText is "x01y0/x2" for three active tasks and a standby. x and y are the subtopologies.
func tasksText(active, standby []kmsg.TaskIDs) string {
	text := func(tasks []kmsg.TaskIDs) string {
		var parts []string
		for _, row := range tasks {
			parts = append(parts, partitionsText(map[string]string{"0": "x", "1": "y"}[row.SubtopologyID], row.Partitions))
		}
		return topicsText(parts)
	}
	return text(active) + "/" + text(standby)
}

// streamsBalanceSequence lets up to four members join and leave. It records what does not depend on
// the placement of tasks: the epoch, the shares, and how many active tasks moved.
func streamsBalanceSequence(t *Talk, seed uint64, topology string) {
	group, random := fmt.Sprint("balance-", seed), rand.New(rand.NewPCG(seed, 1071))
	var members []*streamsMember
	var lines steps
	owners := map[string]string{}
	for step := range 8 {
		change := "a leave"
		if i := random.IntN(4); i < len(members) && len(members) > 1 {
			members[i].send(members[i].at(leaveEpoch))
			members = slices.Delete(members, i, i+1)
		} else {
			m := t.streamsMember(group, strconv.Itoa(step), topology)
			m.process = strconv.Itoa(random.IntN(3))
			m.send(m.joining())
			members, change = append(members, m), "a join of process "+m.process
		}
		reconcileStreams(members...)
		shares, standbys, moved := make([]int, len(members)), 0, 0
		for i, m := range members {
			for _, row := range m.active {
				shares[i] += len(row.Partitions)
				for _, partition := range row.Partitions {
					if task := fmt.Sprint(row.SubtopologyID, "_", partition); owners[task] != m.id {
						owners[task] = m.id
						moved++
					}
				}
			}
			for _, row := range m.standby {
				standbys += len(row.Partitions)
			}
		}
		described := t.streamsGroup(group)
		lines.add(change, Field{described.State, strconv.Itoa(int(described.Epoch))}, Field{"shares", fmt.Sprint(shares)},
			Field{"standbys", strconv.Itoa(standbys)}, Field{"moved", strconv.Itoa(moved)})
	}
	t.recordStepsOf(kmsg.StreamsGroupHeartbeat, 1, group, lines)
}
