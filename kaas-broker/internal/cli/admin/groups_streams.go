package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
)

// StreamsGroup is what only a streams group (KIP-1071) has.
type StreamsGroup struct {
	Processes     int           `json:"processes"`
	Subtopologies []Subtopology `json:"subtopologies"`
	// NotReady is the reason for the state NotReady.
	NotReady string `json:"notReady,omitempty"`
}

// Subtopology has a task for each partition of its largest input.
type Subtopology struct {
	ID                string   `json:"id"`
	Tasks             int      `json:"tasks"`
	SourceTopics      []string `json:"sourceTopics"`
	RepartitionTopics []string `json:"repartitionTopics"` // that it reads
	Changelogs        []string `json:"changelogs"`
}

// Inputs returns the topics that the tasks read.
func (s *Subtopology) Inputs() []string { return slices.Concat(s.SourceTopics, s.RepartitionTopics) }

// StreamsMember is a thread of a Kafka Streams process. Its tasks are listed by subtopology.
type StreamsMember struct {
	Process       string               `json:"process"`
	Endpoint      string               `json:"endpoint,omitempty"` // for interactive queries
	Active        display.PartitionSet `json:"activeTasks"`
	Standby       display.PartitionSet `json:"standbyTasks"`
	TargetActive  display.PartitionSet `json:"targetActiveTasks"`
	TargetStandby display.PartitionSet `json:"targetStandbyTasks"`
}

// IsStreams reports whether the group uses the Streams rebalance protocol.
func (g *GroupSummary) IsStreams() bool { return g.Type == typeStreams }

type streamsGroup struct {
	kmsg.StreamsGroupDescribeResponseGroup

	subtopologies []Subtopology  // sorted by id
	partitions    map[string]int // of each topic that exists
}

func (c *Client) addStreamsGroups(ctx context.Context, names []string, found foundGroups) {
	byCoordinator := map[int32][]string{}
	for _, name := range names {
		coordinator := found[name].Coordinator.NodeID
		byCoordinator[coordinator] = append(byCoordinator[coordinator], name)
	}
	for coordinator, names := range byCoordinator {
		groups, err := c.describeStreams(ctx, coordinator, names)
		for _, name := range names {
			found[name].err = cmp.Or(err, ErrNoAnswer)
		}
		for _, g := range groups {
			if f := found[g.Group]; f != nil && err == nil {
				f.setStreams(g)
			}
		}
	}
}

func (f *foundGroup) setStreams(g *streamsGroup) {
	f.err = kerr.ErrorForCode(g.ErrorCode)
	switch {
	case isOtherProtocol(f.err):
		f.err = nil
	case errors.Is(f.err, kerr.TopicAuthorizationFailed):
		f.err = WithMessage(f.err, "describing a streams group needs Describe on its source and internal topics")
	default:
		f.streams = g
		f.State, f.ProtocolType, f.Protocol = g.State, typeStreams, *cmp.Or(g.AssignorName, new(""))
	}
}

// streamsAssignments returns the input partitions of active tasks. It omits the groups that cannot
// be described.
func (c *Client) streamsAssignments(ctx context.Context, names []string) map[string]kadm.TopicsSet {
	byCoordinator, assigned := map[int32][]string{}, map[string]kadm.TopicsSet{}
	for name, found := range c.adm.FindGroupCoordinators(ctx, names...) {
		if found.Err == nil {
			byCoordinator[found.NodeID] = append(byCoordinator[found.NodeID], name)
		}
	}
	for coordinator, names := range byCoordinator {
		groups, _ := c.describeStreams(ctx, coordinator, names)
		for _, g := range groups {
			var tasks []kmsg.TaskIDs
			for i := range g.Members {
				tasks = append(tasks, g.Members[i].Assignment.ActiveTasks...)
			}
			assigned[g.Group] = g.inputsOf(tasks)
		}
	}
	return assigned
}

// describeStreams needs the coordinator, because franz-go sends this request to any broker.
func (c *Client) describeStreams(ctx context.Context, coordinator int32, names []string) (groups []*streamsGroup, _ error) {
	request := kmsg.NewPtrStreamsGroupDescribeRequest()
	request.Groups, request.IncludeAuthorizedOperations = names, true
	response, err := request.RequestWith(ctx, c.raw.Broker(int(coordinator)))
	if err != nil { // another broker may be the coordinator by the next attempt
		return nil, WithMessage(kerr.CoordinatorNotAvailable, brokerFailure(coordinator, err).Error())
	}
	var topics []string
	partitions := map[string]int{}
	for _, described := range response.Groups {
		g := &streamsGroup{described, subtopologiesOf(described.Topology), partitions}
		sources, internal := g.topics()
		groups, topics = append(groups, g), append(append(topics, sources...), internal...)
	}
	if len(topics) == 0 {
		return groups, nil
	}
	found, err := c.lookUp(ctx, topics)
	for _, t := range found {
		partitions[t.Name] = len(t.Partitions)
	}
	return groups, err
}

func subtopologiesOf(topology *kmsg.StreamsGroupDescribeResponseGroupTopology) []Subtopology {
	all := []Subtopology{}
	if topology == nil {
		return all
	}
	names := func(topics []kmsg.TopicInfo) []string {
		list := make([]string, len(topics))
		for i := range topics {
			list[i] = topics[i].Topic
		}
		return list
	}
	for _, s := range topology.Subtopologies {
		all = append(all, Subtopology{
			ID: s.SubtopologyID, SourceTopics: append([]string{}, s.SourceTopics...),
			RepartitionTopics: names(s.RepartitionSourceTopics), Changelogs: names(s.StateChangelogTopics),
		})
	}
	slices.SortFunc(all, func(a, b Subtopology) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

func (g *streamsGroup) topics() (sources, internal []string) {
	for _, s := range g.subtopologies {
		sources, internal = append(sources, s.SourceTopics...), append(append(internal, s.RepartitionTopics...), s.Changelogs...)
	}
	return unique(sources), unique(internal)
}

// inputsOf leaves out the partitions that a smaller input lacks.
func (g *streamsGroup) inputsOf(tasks []kmsg.TaskIDs) (inputs kadm.TopicsSet) {
	for _, t := range tasks {
		i, found := slices.BinarySearchFunc(g.subtopologies, t.SubtopologyID, func(s Subtopology, id string) int { return cmp.Compare(s.ID, id) })
		if !found {
			continue
		}
		for _, topic := range g.subtopologies[i].Inputs() {
			for _, partition := range t.Partitions {
				if int(partition) < g.partitions[topic] {
					inputs.Add(topic, partition)
				}
			}
		}
	}
	return inputs
}

func (g *streamsGroup) members(topic string) []GroupMember {
	members := make([]GroupMember, len(g.Members))
	for i := range g.Members {
		m := &g.Members[i]
		members[i] = GroupMember{
			Member: Member{m.MemberID, m.InstanceID, m.ClientID, m.ClientHost, rackOf(m.RackID)}, Type: typeStreams, Epoch: &m.MemberEpoch,
			Assignment:       partitionSet(g.inputsOf(m.Assignment.ActiveTasks), topic),
			TargetAssignment: partitionSet(g.inputsOf(m.TargetAssignment.ActiveTasks), topic),
			Streams: &StreamsMember{
				Process: m.ProcessID, Active: taskSet(m.Assignment.ActiveTasks), Standby: taskSet(m.Assignment.StandbyTasks),
				TargetActive: taskSet(m.TargetAssignment.ActiveTasks), TargetStandby: taskSet(m.TargetAssignment.StandbyTasks),
			},
		}
		if e := m.UserEndpoint; e != nil {
			members[i].Streams.Endpoint = net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
		}
	}
	slices.SortFunc(members, func(a, b GroupMember) int {
		return cmp.Or(cmp.Compare(a.Streams.Process, b.Streams.Process), cmp.Compare(a.ID, b.ID))
	})
	return members
}

func taskSet(tasks []kmsg.TaskIDs) display.PartitionSet {
	var set kadm.TopicsSet
	for _, t := range tasks {
		set.Add(t.SubtopologyID, t.Partitions...)
	}
	return partitionSet(set, "")
}

func (g *streamsGroup) details() *StreamsGroup {
	processes := map[string]bool{}
	for i := range g.Members {
		processes[g.Members[i].ProcessID] = true
	}
	d := &StreamsGroup{Processes: len(processes), Subtopologies: slices.Clone(g.subtopologies)}
	for i := range d.Subtopologies {
		for _, topic := range d.Subtopologies[i].Inputs() {
			d.Subtopologies[i].Tasks = max(d.Subtopologies[i].Tasks, g.partitions[topic])
		}
	}
	if g.State == "NotReady" {
		d.NotReady = g.whyNotReady()
	}
	return d
}

// whyNotReady judges by the topics, because only members get the group's status. The description
// does not say which topics are joined, so their partition counts are left to the reader.
func (g *streamsGroup) whyNotReady() string {
	sources, internal := g.topics()
	var counts []string
	for _, topic := range slices.Concat(sources, internal) {
		if g.partitions[topic] > 0 {
			counts = append(counts, fmt.Sprint(topic, "=", g.partitions[topic]))
		}
	}
	exists := func(topic string) bool { return g.partitions[topic] > 0 }
	if missing := slices.DeleteFunc(sources, exists); len(missing) > 0 {
		return "source topics are missing: " + strings.Join(missing, ", ")
	}
	if missing := slices.DeleteFunc(internal, exists); len(missing) > 0 {
		return "internal topics are missing: " + strings.Join(missing, ", ") + "; the status page and the application's log say why"
	}
	return "joined topics and their changelogs need equal partition counts: " + strings.Join(counts, ", ")
}
