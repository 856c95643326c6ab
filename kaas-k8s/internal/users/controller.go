package users

import (
	"context"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/required"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	// workers is how many resources are worked on at once. Their changes share one write of the
	// cluster's policy.
	workers = 32
	// teamWorkers is the same for each team.
	teamWorkers = 4
	// initialBackoff and maxBackoff bound the delay between attempts at one resource.
	initialBackoff = 100 * time.Millisecond
	maxBackoff     = time.Minute
)

// Term is what a Controller uses of the cluster.
type Term = declare.Users

// Options describe a Controller. Client, Namespace and Cluster are required.
type Options struct {
	// Client reads and writes without a cache, and knows the types of v1alpha1, events and Secrets.
	Client    client.WithWatch
	Namespace string
	// Cluster is the name of the release. Resources that are written carry it as a label.
	Cluster string
	// Teams declare the users with their prefixes in their own namespaces. nil: there are none.
	Teams *teams.Teams
	// Operator says that an operator creates passwords and certificates for the users.
	Operator bool
	// Restricted keeps resources from allowing operations on the cluster, and from being a principal
	// that may do them, such as a super user.
	Restricted bool
	// AllowUnenforced gives users with ACLs credentials although the brokers enforce no ACLs.
	AllowUnenforced bool
	// Report is called every 10 s with the pending revocations, the teams that cannot be read and the
	// ACLs that are not enforced, and with nil when Run ends. May be nil.
	Report func([]declare.Problem)
	Logger zerolog.Logger
	// Pruning finds the fields that an older CRD drops, which then remove nothing. May be nil.
	Pruning *pruning.Detector
}

// Controller follows KafkaUser resources while this process is the cluster's controller.
type Controller struct {
	options Options
}

// New returns a Controller. It does nothing before Run.
func New(o Options) *Controller { return &Controller{options: o} }

// Run works until ctx ends. It never gives up: while the API server is unavailable ACLs and quotas
// stay as they are.
func (c *Controller) Run(ctx context.Context, term Term) {
	fields := []string{"Client", "Namespace"}
	if c.options.Operator {
		fields = append(fields, "Cluster") // it names the Secrets with the credentials
	}
	if required.Check(c.options.Logger, c.options, fields...) != nil {
		return
	}
	o, credentials := c.options, newCredentials(c.options)
	all := []*reconciler{newReconciler(o, nil, o.Namespace, term)}
	for _, team := range o.Teams.All() {
		all = append(all, newReconciler(o.forTeam(team), team, o.Namespace, term))
	}
	var work sync.WaitGroup
	if granting, can := term.(grantingTerm); can && o.Teams != nil {
		o.grant(granting.Assignment(), all) // before any user is confined
		work.Go(func() { o.watchGrants(ctx, granting, all) })
	}
	merged := &reports{report: o.Report, byNamespace: map[string][]declare.Problem{}}
	for _, r := range all {
		r.credentials, r.options.Report = credentials, merged.of(r.options.Namespace, r.team == nil)
		work.Go(func() { r.run(ctx) })
	}
	work.Wait()
}

// newReconciler returns the reconciler of a namespace. team is nil for home, that of the brokers.
func newReconciler(o Options, team *teams.Team, home string, term Term) *reconciler {
	source := func(namespace string) *resources.Source {
		return resources.NewSource(resources.Options{
			Client: o.Client, Namespace: namespace, Kind: v1alpha1.KindKafkaUser,
			New:      func() client.Object { return &v1alpha1.KafkaUser{} },
			NewList:  func() client.ObjectList { return &v1alpha1.KafkaUserList{} },
			Unharmed: "ACLs and quotas are unchanged", ListDecides: true, Logger: o.Logger,
		})
	}
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[string](initialBackoff, maxBackoff))
	r := &reconciler{
		options: o, team: team, term: newScope(term, o, team), queue: queue, view: newView(queue.Add),
		source: source(o.Namespace), home: source(home),
	}
	r.view.declared = r.declaredUIDs
	return r
}

func (r *reconciler) run(ctx context.Context) {
	var work sync.WaitGroup
	work.Go(func() { r.source.Follow(ctx, r.view) })
	work.Go(func() { r.checkDeletions(ctx) })
	work.Go(func() { r.audit(ctx) })
	if r.options.Teams != nil {
		work.Go(func() { r.followGrants(ctx) })
	}
	for range cap(r.term.writers) {
		work.Go(func() { r.work(ctx) })
	}
	<-ctx.Done()
	r.queue.ShutDown()
	work.Wait()
}
