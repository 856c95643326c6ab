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
	"sync"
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
	Controller int32          `json:"controller"`
	Topics     int            `json:"topics"`
	Partitions int            `json:"partitions"`
	Brokers    []BrokerStatus `json:"brokers"`
	Volumes    []VolumeStatus `json:"volumes"`
	Tiered     *TieredStatus  `json:"tiered,omitempty"`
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
	live, err := route.Any(ctx, c.raw)
	if err != nil {
		return Status{}, fmt.Errorf("describe the cluster: %w", err)
	}
	cluster, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, live)
	if err != nil {
		return Status{}, fmt.Errorf("describe the cluster: %w", err)
	}
	s := Status{
		ClusterID: *cmp.Or(cluster.ClusterID, new("")), Controller: cluster.ControllerID,
		Volumes: []VolumeStatus{}, Problems: []string{}, Warnings: []string{},
	}
	route.Discover(ctx, c.raw)
	// The checks run at the same time, so that a frozen broker costs one timeout.
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var (
		checks               sync.WaitGroup
		quorum               kmsg.DescribeQuorumResponseTopicPartition
		fenced               []BrokerStatus
		roles                []adminapi.BrokerRole
		volumes              []VolumeStatus
		listErrs             []error
		software             implementation
		quorumErr, volumeErr error
	)
	ids, unreachable := make([]int32, len(cluster.Brokers)), make([]error, len(cluster.Brokers))
	for i, b := range cluster.Brokers {
		s.Brokers = append(s.Brokers, BrokerStatus{ID: b.NodeID, Address: address(b.Host, b.Port), Rack: b.Rack, State: brokerUp})
		ids[i] = b.NodeID
		checks.Go(func() { unreachable[i] = c.reach(ctx, b) })
	}
	quorumCtx, skipQuorum := context.WithCancel(ctx)
	defer skipQuorum()
	checks.Go(func() { quorum, quorumErr = awaitQuorum(quorumCtx, live) })
	checks.Go(func() { fenced = fencedBrokers(ctx, live) })
	checks.Go(func() { roles, _ = brokerRoles(ctx, live) })
	checks.Go(func() {
		software = c.identify(ctx, ids)
		if software == kaas {
			checks.Go(func() { s.ClusterVolume = c.ClusterVolume(ctx) })
			checks.Go(func() { s.Tiered = c.tieredStatus(ctx, ids) })
			checks.Go(func() { s.addSnapshots(quorumCtx, live) })
		}
		volumes, volumeErr = c.volumes(ctx, ids, software)
	})
	checks.Go(func() {
		if s.Reported, listErrs = c.reportedProblems(ctx, ids); s.reports(declare.NoController, "") {
			skipQuorum()
		}
	})
	checks.Wait()
	s.Reported = c.withProblemsOf(ctx, settlingBrokers(roles, ids), s.Reported)
	s.addBrokers(unreachable, fenced, roles)
	s.addController(&quorum, quorumErr)
	// kaas does not replicate: it lists a fenced broker as a replica that is out of sync.
	s.addPartitions(cluster.Topics, software == apacheKafka || software == unidentified && len(fenced) == 0)
	s.addVolumes(volumes, volumeErr)
	s.addReported(ids, listErrs)
	s.Healthy = len(s.Problems) == 0
	return s, nil
}

// checkTimeout is how long the checks wait for a broker.
const checkTimeout = 10 * time.Second

func address(host string, port int32) string { return net.JoinHostPort(host, strconv.Itoa(int(port))) }

func (s *Status) addBrokers(unreachable []error, fenced []BrokerStatus, roles []adminapi.BrokerRole) {
	for _, role := range roles {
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
	for i, err := range unreachable {
		if err != nil {
			s.Brokers[i].State = brokerUnreachable
			s.problemf("%v", err)
		}
	}
	for _, b := range fenced {
		s.Brokers = append(slices.DeleteFunc(s.Brokers, func(listed BrokerStatus) bool { return listed.ID == b.ID }), b)
		if !s.reports(declare.BrokerFenced, "") {
			s.add(problems.Fenced(b.ID, ""))
		}
	}
	slices.SortFunc(s.Brokers, func(a, b BrokerStatus) int { return cmp.Compare(a.ID, b.ID) })
}

// errNoQuorum means that the cluster does not serve DescribeQuorum, as Kafka with ZooKeeper.
var errNoQuorum = errors.New("no metadata quorum")

// awaitQuorum retries during a change of the active controller.
func awaitQuorum(ctx context.Context, broker kmsg.Requestor) (quorum kmsg.DescribeQuorumResponseTopicPartition, err error) {
	err = retry(ctx, func() (err error) {
		quorum, err = describeQuorum(ctx, broker)
		return err
	})
	return quorum, err
}

// describeQuorum reaches the active controller through a broker. In KRaft mode, Metadata names a
// random broker as the controller.
func describeQuorum(ctx context.Context, broker kmsg.Requestor) (quorum kmsg.DescribeQuorumResponseTopicPartition, err error) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	if served, err := servesAPI(ctx, broker, request.Key()); !served {
		return quorum, cmp.Or(err, errNoQuorum)
	}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return quorum, err
	}
	if response.ErrorCode != 0 || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return quorum, cmp.Or(kerr.ErrorForCode(response.ErrorCode), ErrNoAnswer)
	}
	quorum = response.Topics[0].Partitions[0]
	return quorum, kerr.ErrorForCode(quorum.ErrorCode)
}

func servesAPI(ctx context.Context, broker kmsg.Requestor, key int16) (bool, error) {
	response, err := apiVersions(ctx, broker)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(response.ApiKeys, func(api kmsg.ApiVersionsResponseApiKey) bool { return api.ApiKey == key }), nil
}

func apiVersions(ctx context.Context, broker kmsg.Requestor) (*kmsg.ApiVersionsResponse, error) {
	request := kmsg.NewPtrApiVersionsRequest()
	// Brokers require these fields, and kgo does not fill them in for a request to a chosen broker.
	request.ClientSoftwareName, request.ClientSoftwareVersion = "kaas", "1"
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	return response, kerr.ErrorForCode(response.ErrorCode)
}

func (s *Status) addController(quorum *kmsg.DescribeQuorumResponseTopicPartition, err error) {
	switch {
	case err == nil:
		s.Controller = quorum.LeaderID
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		s.warnf("the controller was not checked: that needs Describe on the cluster")
	case s.reports(declare.NoController, ""):
	case !errors.Is(err, errNoQuorum) && s.Controller >= 0:
		s.problemf("the active controller does not answer: %v", err)
	}
	if s.Controller < 0 && !s.reports(declare.NoController, "") {
		s.problemf("there is no active controller")
	}
	for _, replica := range slices.Concat(quorum.CurrentVoters, quorum.Observers) {
		if b := s.broker(replica.ReplicaID); b != nil && replica.LastFetchTimestamp > 0 {
			b.LastHeartbeat = time.UnixMilli(replica.LastFetchTimestamp).UTC()
		}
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
