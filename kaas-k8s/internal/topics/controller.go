package topics

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	decl "github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/required"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

// DefaultKeepDeleted is how long the data of a topic stays after its resource was deleted.
const DefaultKeepDeleted = 24 * time.Hour

const (
	// workers is how many topics are worked on at once: a limit for calls to the API server, too.
	workers = 32
	// teamWorkers is the same for each team.
	teamWorkers = 4
	// initialBackoff and maxBackoff bound the delay between attempts at one topic.
	initialBackoff = 100 * time.Millisecond
	maxBackoff     = time.Minute
)

// Term is what a Controller uses of the cluster. declare.Term is one.
type Term interface {
	Assignment() *assignment.Assignment
	Watch(ch chan<- struct{}) (stop func())
	Declare(ctx context.Context, topic string, d assignment.Declaration) (*assignment.Topic, error)
	Undeclare(ctx context.Context, id uuid.UUID) error
	SetGuard(ctx context.Context, id uuid.UUID, guard assignment.Guard) error
	Keep(ctx context.Context, id uuid.UUID, keepFor time.Duration) error
	Size(ctx context.Context, topic *assignment.Topic) (int64, error)
	Restore(ctx context.Context, id uuid.UUID) (*assignment.Topic, error)
	Volumes() []decl.Volume
	OutsideBinding(topic *assignment.Topic) int
	MoveTopic(ctx context.Context, topic *assignment.Topic, volume string) error
}

// Options describe a Controller. Client, Namespace and Cluster are required.
type Options struct {
	// Client reads and writes without a cache. It knows events and v1alpha1. Its limit of requests
	// should be off (QPS -1 in rest.Config): the default of 5 a second makes 2,000 new topics take
	// minutes, and the Controller limits itself.
	Client    client.WithWatch
	Namespace string
	// Cluster is the name of the release. Resources that are written carry it as a label.
	Cluster string
	// Teams declare the topics with their prefixes in their own namespaces. nil: there are none.
	Teams *teams.Teams
	// KeepDeleted is how long the data of a topic stays after its resource was deleted, or after a
	// client has deleted a topic whose resource comes from a manifest. It is counted while the cluster
	// has a controller; 0 deletes the data at once.
	KeepDeleted time.Duration
	// GitWins keeps clients from altering and deleting topics whose resources come from manifests.
	GitWins bool
	// ArgoCD describes resources that are written to Argo CD. nil: there is none.
	ArgoCD *ArgoCD
	// Problems is broker.Broker.ClusterProblems. nil: resources do not show damaged partitions.
	Problems func(context.Context) (problems []decl.Problem, complete bool)
	Logger   zerolog.Logger
	// Pruning finds the fields that an older CRD drops, which then remove nothing. May be nil.
	Pruning *pruning.Detector
	// Report gets the current declare.RecordsMissing problems every few seconds. May be nil.
	Report func([]decl.Problem)
}

// Controller keeps topics and resources in sync while this process is the cluster's controller.
type Controller struct {
	options Options
	running atomic.Pointer[map[string]*reconciler] // by namespace; nil outside of Run
}

// New returns a Controller. It does nothing before Run.
func New(o Options) *Controller { return &Controller{options: o} }

// Run reconciles until ctx ends. While the API server is unavailable, topics keep working, and
// their resources are updated later.
func (c *Controller) Run(ctx context.Context, term Term) {
	if required.Check(c.options.Logger, c.options, "Client", "Namespace") != nil {
		return
	}
	o := c.options
	if o.Teams != nil && o.Problems != nil {
		o.Problems = shareProblems(o.Problems)
	}
	all := map[string]*reconciler{o.Namespace: newReconciler(o, nil, term)}
	for _, team := range o.Teams.All() {
		all[team.Namespace] = newReconciler(o.forTeam(team), team, term)
	}
	c.running.Store(&all)
	defer c.running.CompareAndSwap(&all, nil)
	var work sync.WaitGroup
	for _, r := range all {
		work.Go(func() { r.run(ctx) })
	}
	if o.Report != nil {
		work.Go(func() { c.reportMissingRecords(ctx, all) })
	}
	work.Wait()
}

// newReconciler returns the reconciler of a namespace. team is nil for that of the brokers.
func newReconciler(o Options, team *teams.Team, term Term) *reconciler {
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[string](initialBackoff, maxBackoff))
	r := &reconciler{
		options: o, team: team, term: term, queue: queue, view: newView(queue.Add),
		source: resources.NewSource(resources.Options{
			Client: o.Client, Namespace: o.Namespace, Kind: v1alpha1.KindKafkaTopic,
			New:      func() client.Object { return &v1alpha1.KafkaTopic{} },
			NewList:  func() client.ObjectList { return &v1alpha1.KafkaTopicList{} },
			Unharmed: "Topics work on", DoubtSpares: team != nil, Logger: o.Logger,
		}),
	}
	r.damage.Store(&damageReport{complete: o.Problems == nil})
	return r
}

func (r *reconciler) run(ctx context.Context) {
	var work sync.WaitGroup
	work.Go(func() { r.source.Follow(ctx, r.view) })
	work.Go(func() { r.watchTopics(ctx) })
	work.Go(func() { r.checkDeletions(ctx) })
	work.Go(func() { r.remindOfSoftDeleted(ctx) })
	work.Go(func() { r.watchPurges(ctx) })
	if r.options.Problems != nil {
		work.Go(func() { r.watchDamage(ctx) })
	}
	count := workers
	if r.team != nil {
		count = teamWorkers
	}
	for range count {
		work.Go(func() { r.work(ctx) })
	}
	<-ctx.Done()
	r.queue.ShutDown()
	work.Wait()
}
