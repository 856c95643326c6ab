package admin

// A healthy cluster of kaas gets one Metadata request, and each broker one request for its report.
// Whatever that leaves open is asked in a second round: of brokers that are slow or unreachable, of a
// controller that is changing, and of Apache Kafka, which has no reports. The requests of a round run
// at the same time, so that a frozen broker costs one timeout.

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin/route"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// promptTimeout is how long a first attempt waits before other routes are tried.
const promptTimeout = 2 * time.Second

// statusAnswers are the responses from which a Status is made.
type statusAnswers struct {
	brokers []brokerAnswer // in the order of Metadata
	// overview is the answer that speaks for the cluster.
	overview  brokerAnswer
	settling  []declare.Problem
	quorum    *adminapi.Quorum
	quorumErr error
}

// brokerAnswer is a broker's report. Without one, standard requests fill in Fenced and Volumes.
type brokerAnswer struct {
	adminapi.BrokerReport

	id          int32
	err         error // why there is no report
	volumesErr  error
	unreachable error
}

// lacksReports is true of Apache Kafka and of older releases.
func (a *brokerAnswer) lacksReports() bool {
	return errors.Is(a.err, adminapi.ErrNotKaas) || errors.Is(a.err, adminapi.ErrOldBroker)
}

// promptly returns a context for a first attempt. It keeps the deadline, which brokers are told.
func promptly(ctx context.Context) (context.Context, context.CancelFunc) {
	limit, stop := withPartOf(ctx, promptTimeout)
	attempt, cancel := context.WithCancel(ctx)
	context.AfterFunc(limit, cancel)
	return attempt, stop
}

// describeCluster returns the metadata of all topics, and the broker that has answered.
func (c *Client) describeCluster(ctx context.Context) (*kmsg.MetadataResponse, *kgo.Broker, error) {
	attempt, cancel := promptly(ctx)
	defer cancel()
	live := c.raw.SeedBrokers()[0]
	if cluster, err := kmsg.NewPtrMetadataRequest().RequestWith(attempt, live); err == nil {
		return cluster, live, nil
	}
	live, err := route.Any(ctx, c.raw)
	if err != nil {
		return nil, nil, err
	}
	cluster, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, live)
	return cluster, live, err
}

func (c *Client) askForStatus(ctx context.Context, cluster *kmsg.MetadataResponse, live *kgo.Broker) *statusAnswers {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	all := &statusAnswers{brokers: c.askPromptly(ctx, cluster.Brokers)}
	all.chooseOverview(cluster.ControllerID)
	var requests sync.WaitGroup
	if all.quorum == nil && all.quorumErr == nil {
		requests.Go(func() { all.quorum, all.quorumErr = awaitQuorum(ctx, live) })
	}
	requests.Go(func() { c.completeOverview(ctx, all, cluster, live) })
	for i, b := range cluster.Brokers {
		requests.Go(func() { c.complete(ctx, &all.brokers[i], b) })
	}
	requests.Wait()
	return all
}

// askPromptly uses the advertised addresses, so an answer also shows that clients reach the broker.
func (c *Client) askPromptly(ctx context.Context, brokers []kmsg.MetadataResponseBroker) []brokerAnswer {
	ctx, cancel := promptly(ctx)
	defer cancel()
	answers := make([]brokerAnswer, len(brokers))
	var requests sync.WaitGroup
	for i, b := range brokers {
		answers[i].id = b.NodeID
		requests.Go(func() { answers[i].ask(ctx, c.raw.Broker(int(b.NodeID))) })
	}
	requests.Wait()
	return answers
}

func (a *brokerAnswer) ask(ctx context.Context, broker kmsg.Requestor) {
	a.BrokerReport, a.err = route.Call(ctx, broker, adminapi.OpReportStatus, adminapi.None{})
}

// chooseOverview prefers the active controller. It sets quorumErr if DescribeQuorum would be in vain.
func (all *statusAnswers) chooseOverview(controller int32) {
	all.overview.err = ErrNoAnswer
	for _, a := range all.brokers {
		if !isAnswer(a.err) {
			continue
		}
		if all.overview.err != nil || a.id == controller && a.err == nil {
			all.overview = a
		}
		if slices.ContainsFunc(a.Problems, func(p declare.Problem) bool { return p.Kind == declare.NoController }) {
			all.quorumErr = kerr.NotController
		}
	}
	switch o := &all.overview; {
	case o.err == nil && !o.MayDescribe:
		all.quorumErr = kerr.ClusterAuthorizationFailed
	case o.Quorum != nil && o.id == controller:
		all.quorum, all.quorumErr = o.Quorum, nil
	}
}

// completeOverview also asks the brokers that wait for DNS caches. Metadata omits them, and one may be
// the active controller. It is no problem that one does not answer yet.
func (c *Client) completeOverview(ctx context.Context, all *statusAnswers, cluster *kmsg.MetadataResponse, live *kgo.Broker) {
	o := &all.overview
	if !isAnswer(o.err) {
		o.ask(ctx, live)
	}
	if o.err != nil {
		o.Fenced = fencedBrokers(ctx, live)
	}
	listed := make([]int32, len(cluster.Brokers))
	for i, b := range cluster.Brokers {
		listed[i] = b.NodeID
	}
	all.settling, _ = c.reportedProblems(ctx, settlingBrokers(o.Roles, listed))
}

// complete asks a broker again, also through the others, if it has not answered promptly.
func (c *Client) complete(ctx context.Context, a *brokerAnswer, b kmsg.MetadataResponseBroker) {
	if !isAnswer(a.err) {
		var probe sync.WaitGroup
		defer probe.Wait()
		probe.Go(func() { a.unreachable = c.reach(ctx, b) })
		a.ask(ctx, route.To(ctx, c.raw, a.id))
	}
	switch {
	case a.lacksReports():
		a.Volumes, a.volumesErr = c.logDirs(ctx, a.id)
	case a.err == nil && !a.MayDescribe:
		a.volumesErr = kerr.ClusterAuthorizationFailed
	default:
		a.volumesErr = a.err
	}
}

// logDirs does not use kadm, which leaves out the size of the file system.
func (c *Client) logDirs(ctx context.Context, broker int32) (usage []adminapi.VolumeUsage, _ error) {
	response, err := kmsg.NewPtrDescribeLogDirsRequest().RequestWith(ctx, c.raw.Broker(int(broker)))
	if err != nil {
		return nil, err
	}
	if len(response.Dirs) == 0 { // versions before 3 have no error code
		return nil, cmp.Or(kerr.ErrorForCode(response.ErrorCode), error(kerr.ClusterAuthorizationFailed))
	}
	for _, dir := range response.Dirs {
		usage = append(usage, adminapi.UsageOf(dir))
	}
	return usage, nil
}

// errNoQuorum means that the cluster does not serve DescribeQuorum, as Kafka with ZooKeeper.
var errNoQuorum = errors.New("no metadata quorum")

// awaitQuorum retries during a change of the active controller.
func awaitQuorum(ctx context.Context, broker kmsg.Requestor) (quorum *adminapi.Quorum, err error) {
	err = retry(ctx, func() (err error) {
		quorum, err = describeQuorum(ctx, broker)
		return err
	})
	return quorum, err
}

// describeQuorum reaches the active controller through a broker. In KRaft mode, Metadata names a
// random broker as the controller.
func describeQuorum(ctx context.Context, broker kmsg.Requestor) (*adminapi.Quorum, error) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	if served, err := servesAPI(ctx, broker, request.Key()); !served {
		return nil, cmp.Or(err, errNoQuorum)
	}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	if response.ErrorCode != 0 || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, cmp.Or(kerr.ErrorForCode(response.ErrorCode), ErrNoAnswer)
	}
	described := &response.Topics[0].Partitions[0]
	return adminapi.QuorumOf(described), kerr.ErrorForCode(described.ErrorCode)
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
