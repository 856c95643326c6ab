package drill

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Prefix begins the name of each topic, group and transactional id, so that one ACL covers them.
const Prefix = "kaas-drill-"

// pollInterval is the time between two looks at the cluster.
const pollInterval = 200 * time.Millisecond

// Options are those of a drill and of a canary.
type Options struct {
	Cluster clientconfig.Cluster
	// Timeout bounds a request, a check, the cleanup, and the wait for a failover.
	Timeout time.Duration
	// Notice gets a line for the user, one at a time.
	Notice func(text string)
	// Activity gets what the drill is waiting for.
	Activity func(text string)
}

// session is one set of topics, with their clients.
type session struct {
	Options

	name          string
	clientOptions []kgo.Opt
	client        *kgo.Client
	admin         *admin.Client
	// brokers take part in the drill, in the order of their ids.
	brokers   []admin.BrokerStatus
	isKaas    bool
	workloads []*workload
	// leadersChosen is set once the leaders were chosen after a fault, so that no balancer moves them.
	leadersChosen bool

	stopClients context.CancelFunc
	clients     sync.WaitGroup
}

// open connects, and changes nothing. The caller must call close.
func open(ctx context.Context, o Options) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	options, err := o.Cluster.ClientConfig.Options(ctx)
	if err != nil {
		return nil, err
	}
	client, err := o.Cluster.Connect(ctx)
	if err != nil {
		return nil, err
	}
	return &session{
		Options: o, name: Prefix + strings.ToLower(rand.Text()[:12]), clientOptions: options,
		client: client, admin: admin.New(client, o.Timeout), stopClients: func() {},
	}, nil
}

// connect returns a new client of the workload. It also starts from the brokers' own addresses,
// because the only bootstrap server may be the victim.
func (s *session) connect(options ...kgo.Opt) (*kgo.Client, error) {
	seeds, err := clientconfig.Addresses(s.Cluster.Servers)
	if err != nil {
		return nil, err
	}
	for _, b := range s.brokers {
		seeds = append(seeds, b.Address)
	}
	return kgo.NewClient(slices.Concat(s.clientOptions, []kgo.Opt{
		kgo.SeedBrokers(seeds...), kgo.ClientID("kaas-drill"), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(errorBackoff), kgo.RetryBackoffFn(func(int) time.Duration { return errorBackoff }),
		kgo.DialTimeout(2 * time.Second), kgo.RequestTimeoutOverhead(5 * time.Second), kgo.ProduceRequestTimeout(5 * time.Second),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(time.Second), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
	}, options)...)
}

// start creates the topics, and runs their clients until close.
func (s *session) start(ctx context.Context, interval time.Duration, observe func(*workload, operation, time.Duration)) error {
	for _, volume := range s.volumes(ctx) {
		w := &workload{
			topic: fmt.Sprintf("%s-%d", s.name, len(s.workloads)), volume: volume, partitions: int32(partitionsPerBroker * len(s.brokers)),
			connect: s.connect, progress: newProgress(), interval: interval, observe: observe,
		}
		w.history = newHistory(w.topic)
		if err := s.createTopic(ctx, w); err != nil {
			return fmt.Errorf("create the topic %s: %w", w.topic, err)
		}
	}
	ctx, s.stopClients = context.WithCancel(ctx)
	for _, w := range s.workloads {
		if err := w.start(ctx, &s.clients); err != nil {
			return err
		}
	}
	return nil
}

// close stops the clients and removes the topics and groups, also if ctx has ended.
func (s *session) close(ctx context.Context) {
	s.Activity("stopping the clients")
	s.stopClients()
	s.clients.Wait()
	s.remove(context.WithoutCancel(ctx))
	s.client.Close()
}

func (s *session) topics() (names []string) {
	for _, w := range s.workloads {
		names = append(names, w.topic)
	}
	return names
}

// errDamaged ends a wait that no time can end.
var errDamaged = errors.New("a partition of the drill is damaged")

// await repeats an attempt until it succeeds, or fails for good. After the timeout it returns the
// last error that says more than that the time is up.
func (s *session) await(ctx context.Context, timeout time.Duration, activity string, attempt func(context.Context) error) error {
	s.Activity(activity)
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var last error
	for {
		err := attempt(waiting)
		if err == nil {
			return nil
		}
		if last == nil || waiting.Err() == nil && !errors.Is(err, context.DeadlineExceeded) {
			last = err
		}
		if errors.Is(err, errDamaged) || isDenied(err) {
			return fmt.Errorf("%s: %w", activity, err)
		}
		s.Activity(activity + ": " + last.Error())
		if retry.Sleep(waiting, pollInterval) == nil {
			continue
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return fmt.Errorf("gave up %s after %v: %w", activity, timeout, last)
	}
}

func isDenied(err error) bool {
	return slices.ContainsFunc([]error{
		kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed,
	}, func(denied error) bool { return errors.Is(err, denied) })
}
