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
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Status is the health of a cluster.
type Status struct {
	// Healthy means that there are no Problems.
	Healthy   bool   `json:"healthy"`
	ClusterID string `json:"clusterId"`
	// Controller is the id of the active controller, -1 if there is none.
	Controller int32               `json:"controller"`
	Topics     int                 `json:"topics"`
	Partitions int                 `json:"partitions"`
	Brokers    []BrokerStatus      `json:"brokers"`
	Volumes    []VolumeStatus      `json:"volumes"`
	Tiered     *adminapi.TieredSum `json:"tiered,omitempty"`
	// ClusterVolume is that of a separate cluster directory.
	ClusterVolume *adminapi.VolumeSpace `json:"clusterVolume,omitempty"`
	// Snapshots and LastBackup are those of a cluster of kaas, if the user may describe it.
	Snapshots  []adminapi.Snapshot `json:"snapshots,omitempty"`
	LastBackup time.Time           `json:"lastBackup,omitzero"`
	Problems   []string            `json:"problems"`
	// Warnings say what may become a problem, and what could not be checked.
	Warnings []string `json:"warnings"`
	// Reported has the kinds of the problems and warnings that brokers of kaas have listed.
	Reported []declare.Problem `json:"reported,omitempty"`
	// ProblemsUnknown means that ACLs keep this user from reading the brokers' lists.
	ProblemsUnknown bool `json:"problemsUnknown,omitempty"`
	// StandbysErr is adminapi.ErrOldBroker if that hides which brokers are standbys.
	StandbysErr error `json:"-"`
}

// BrokerStatus is one broker of a Status.
type BrokerStatus struct {
	ID      int32   `json:"id"`
	Address string  `json:"address"`
	Rack    *string `json:"rack,omitempty"`
	State   string  `json:"state"` // up, unreachable or fenced
	Leads   int     `json:"leads"` // partitions
	// Standby is why a live broker of kaas should lead nothing.
	Standby string `json:"standby,omitempty"`
	// LastHeartbeat is when the active controller last heard from the broker, by its own clock.
	LastHeartbeat time.Time `json:"lastHeartbeat,omitzero"`
}

const (
	brokerUp          = display.BrokerUp
	brokerUnreachable = "unreachable"
	brokerFenced      = "fenced"
)

func (s *Status) problemf(format string, args ...any) {
	s.Problems = append(s.Problems, fmt.Sprintf(format, args...))
}

func (s *Status) warnf(format string, args ...any) {
	s.Warnings = append(s.Warnings, fmt.Sprintf(format, args...))
}

// Status checks the cluster. It fails only if no broker returns metadata.
func (c *Client) Status(ctx context.Context) (Status, error) {
	cluster, live, err := c.describeCluster(ctx)
	if err != nil {
		return Status{}, fmt.Errorf("describe the cluster: %w", err)
	}
	slices.SortFunc(cluster.Brokers, func(a, b kmsg.MetadataResponseBroker) int { return cmp.Compare(a.NodeID, b.NodeID) })
	s := Status{
		ClusterID: *cmp.Or(cluster.ClusterID, new("")), Controller: cluster.ControllerID,
		Volumes: []VolumeStatus{}, Problems: []string{}, Warnings: []string{},
	}
	route.Discover(ctx, c.raw)
	answers := c.askForStatus(ctx, cluster, live)
	overview := &answers.overview
	s.Reported = answers.problems()
	s.ClusterVolume = overview.ClusterVolume
	if errors.Is(overview.err, adminapi.ErrOldBroker) {
		s.StandbysErr = overview.err
	}
	s.addSums(answers.brokers)
	s.addBrokers(cluster.Brokers, answers)
	s.addController(answers.quorum, answers.quorumErr)
	// kaas does not replicate: it lists a fenced broker as a replica that is out of sync.
	unidentified := !isAnswer(overview.err)
	s.addPartitions(cluster.Topics, errors.Is(overview.err, adminapi.ErrNotKaas) || (unidentified && len(overview.Fenced) == 0))
	s.addVolumes(answers.volumes())
	s.addReported(answers.brokers)
	s.Healthy = len(s.Problems) == 0
	return s, nil
}

// checkTimeout is how long the checks wait for a broker.
const checkTimeout = 10 * time.Second

func address(host string, port int32) string { return net.JoinHostPort(host, strconv.Itoa(int(port))) }

// addSums adds the tiered partitions of all brokers, and the active controller's snapshots.
func (s *Status) addSums(answers []brokerAnswer) {
	var tiered adminapi.TieredSum
	for _, a := range answers {
		tiered.TierSizes = tiered.Plus(a.Tiered.TierSizes)
		tiered.Partitions += a.Tiered.Partitions
		if a.Quorum != nil {
			s.Snapshots, s.LastBackup = a.Snapshots.Snapshots, a.Snapshots.LastBackup
		}
	}
	if tiered.Partitions > 0 {
		s.Tiered = &tiered
	}
}

func (s *Status) addBrokers(listed []kmsg.MetadataResponseBroker, answers *statusAnswers) {
	for _, b := range listed {
		s.Brokers = append(s.Brokers, BrokerStatus{ID: b.NodeID, Address: address(b.Host, b.Port), Rack: b.Rack, State: brokerUp})
	}
	for _, role := range answers.overview.Roles {
		if b := s.broker(role.Broker); b != nil {
			b.Standby = role.Standby
		} else if role.Standby == string(assignment.Settling) {
			s.Brokers = append(s.Brokers, BrokerStatus{ID: role.Broker, State: brokerUp, Standby: role.Standby})
		} else if role.Standby == string(assignment.NoAddress) { // Metadata omits it
			s.Brokers = append(s.Brokers, BrokerStatus{ID: role.Broker, State: brokerUnreachable, Standby: role.Standby})
			s.problemf("broker %d lacks an outside address or its certificate; "+
				"kaas status on an internal listener says which", role.Broker)
		}
	}
	for i, a := range answers.brokers {
		if a.unreachable != nil {
			s.Brokers[i].State = brokerUnreachable
			s.problemf("%v", a.unreachable)
		}
	}
	for _, b := range answers.overview.Fenced {
		s.Brokers = slices.DeleteFunc(s.Brokers, func(other BrokerStatus) bool { return other.ID == b.ID })
		s.Brokers = append(s.Brokers, BrokerStatus{ID: b.ID, Address: address(b.Host, b.Port), Rack: b.Rack, State: brokerFenced})
		if !s.reports(declare.BrokerFenced, "") {
			s.add(problems.Fenced(b.ID, ""))
		}
	}
	slices.SortFunc(s.Brokers, func(a, b BrokerStatus) int { return cmp.Compare(a.ID, b.ID) })
}

func (s *Status) addController(quorum *adminapi.Quorum, err error) {
	switch {
	case err == nil:
		s.Controller = quorum.Controller
		for i := range s.Brokers {
			s.Brokers[i].LastHeartbeat = quorum.Heard[s.Brokers[i].ID]
		}
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		s.warnf("the controller was not checked: that needs Describe on the cluster")
	case s.reports(declare.NoController, ""):
	case !errors.Is(err, errNoQuorum) && s.Controller >= 0:
		s.problemf("the active controller does not answer: %v", err)
	}
	if s.Controller < 0 && !s.reports(declare.NoController, "") {
		s.problemf("there is no active controller")
	}
}

func (s *Status) broker(id int32) *BrokerStatus {
	if i := slices.IndexFunc(s.Brokers, func(b BrokerStatus) bool { return b.ID == id }); i >= 0 {
		return &s.Brokers[i]
	}
	return nil
}

func (s *Status) addPartitions(topics []kmsg.MetadataResponseTopic, replicated bool) {
	var leaderless, underReplicated []string
	topics = slices.DeleteFunc(topics, func(t kmsg.MetadataResponseTopic) bool { return t.Topic == nil })
	slices.SortFunc(topics, func(a, b kmsg.MetadataResponseTopic) int { return cmp.Compare(*a.Topic, *b.Topic) })
	for _, t := range topics {
		s.Topics++
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			s.problemf("topic %s: %v", *t.Topic, err)
		}
		for _, p := range topicOf(t).Partitions {
			s.Partitions++
			leader := s.broker(p.Leader)
			if leader == nil {
				leaderless = append(leaderless, partitionName(*t.Topic, p.Partition))
				continue
			}
			leader.Leads++
			if replicated && len(p.ISR) < len(p.Replicas) {
				underReplicated = append(underReplicated, partitionName(*t.Topic, p.Partition))
			}
		}
	}
	if len(leaderless) > 0 {
		s.addLeaderless(leaderless)
	}
	if len(underReplicated) > 0 {
		s.problemf("under-replicated partitions: %s", abridge(underReplicated))
	}
}

// abridge keeps a list within one line.
func abridge(names []string) string {
	const shown = 5
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}
