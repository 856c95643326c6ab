package k8s

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/addresses"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/crdcheck"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/endpoints"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/identity"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/lease"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/readiness"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

// Pod is the pod of a StatefulSet in which a broker runs. Open the broker with the result of
// Platform, and then call Run.
type Pod struct {
	self *identity.Pod
	log  zerolog.Logger
	api  client.WithWatch // nil when Kubernetes gives this pod no access

	calls   apiCalls
	gateErr atomic.Pointer[error]             // of the last update of the readiness gate
	broker  atomic.Pointer[Broker]            // nil before Run
	topics  atomic.Pointer[topics.Controller] // of the latest term

	addresses *addresses.File // nil when all listeners advertise the pod's own name
	teams     teamsFile

	version string
	rackErr error // why the broker has no rack although it should
	pacer   readiness.Pacer
	pruning *pruning.Detector // nil without api

	once  sync.Once
	lease *lease.Lease // use leaseOf
}

// IsPod reports whether the variables, in the form of os.Environ, are those of a broker's pod.
func IsPod(environ []string) bool { return identity.IsPod(environ) }

// NewPod reads a pod from its variables, in the form of os.Environ. settings are the variables for the
// broker's configuration: with its node id, ports and rack, and without those that only the pod reads.
// For a rack, it waits up to 10 s for the API server. The error says which variable to change.
func NewPod(environ []string) (p *Pod, settings []string, err error) {
	self, settings, err := identity.Read(environ)
	if err != nil {
		return nil, nil, err
	}
	p = &Pod{self: self, teams: teamsFile{path: teamsPath}}
	if self.RackLabel != "" {
		settings, p.rackErr = p.withRack(settings)
	}
	return p, withGroupAccess(settings), nil
}

// Name is the pod's name.
func (p *Pod) Name() string { return p.self.Name }

// Namespace is the pod's namespace.
func (p *Pod) Namespace() string { return p.self.Namespace }

// Cluster is the name of the Helm release, or else of the StatefulSet.
func (p *Pod) Cluster() string { return p.self.Cluster }

// withGroupAccess makes kaas.storage.group.access true unless it is set: on Kubernetes a pod's
// group is stable, and its user may change.
func withGroupAccess(environ []string) []string {
	const assignment = "KAAS_STORAGE_GROUP_ACCESS="
	if slices.ContainsFunc(environ, func(entry string) bool { return strings.HasPrefix(entry, assignment) }) {
		return environ
	}
	return append(environ, assignment+"true")
}

// Platform returns the broker's option of that name. Call it once. It does not call the API server,
// because an existing cluster must serve even if that is unavailable for hours. It fails if the
// cluster has teams, and o.Authorization cannot keep them apart.
func (p *Pod) Platform(o Options) (declare.Platform, error) {
	p.log, p.version = o.Logger, o.Version
	if p.rackErr != nil {
		p.log.Warn().Err(p.rackErr).Msg("the broker has no rack until it restarts")
	}
	if err := p.teams.open(p.self.Namespace, o.Authorization); err != nil {
		return declare.Platform{}, err
	}
	platform := declare.Platform{
		Deployment: p.self.Namespace + "/" + p.self.Cluster, TakeOverFrom: p.self.TakeOverFrom, MayCreateCluster: p.mayCreateCluster,
		TopicLimit: p.topicLimit, TopicPrefixes: p.teams.prefixes, QuotaGroup: p.teams.quotaGroup,
	}
	if p.self.AddressesFile != "" {
		p.addresses = &addresses.File{Path: p.self.AddressesFile, Logger: p.log}
		platform.Advertised, platform.OutsideListeners = p.addresses.Read(), map[string]func() string{}
		for name := range strings.FieldsSeq(strings.ReplaceAll(p.self.OutsideListeners, ",", " ")) {
			platform.OutsideListeners[name] = func() string { return p.addresses.Pending(name) }
		}
	}
	p.api = o.Client
	if p.api == nil {
		var err error
		if p.api, err = connect(p.log, &p.calls); err != nil {
			p.log.Warn().Err(err).Msg("Kubernetes gives this pod no access, so that KafkaTopic resources have no effect and the pod does not become ready; " +
				"set automountServiceAccountToken")
			return platform, nil
		}
	}
	platform.Elected, platform.MissingData, platform.CheckPlatform = p.elected, p.missingData, p.checkAPIServer
	successors := &endpoints.Successors{
		Client: p.api, Set: client.ObjectKey{Namespace: p.self.Namespace, Name: p.self.Set}, Service: p.self.Service, Self: p.self.Name,
	}
	platform.SuccessorPending, p.pacer.NoneReady = successors.Pending, successors.NoneReady
	p.pruning = pruning.New(p.readStored)
	if p.self.NoReadinessGate {
		platform.DelayReady = p.pacer.Err
	}
	return platform, nil
}

// mayCreateCluster is declare.Platform.MayCreateCluster. The kubelet starts no container without its
// volumes, but a local or hostPath volume may be a directory whose share is missing on this node.
func (p *Pod) mayCreateCluster(ctx context.Context) error {
	if p.api == nil {
		return nil // this pod never becomes ready
	}
	return lease.RefuseSecondCluster(ctx, lease.Options{Client: p.api, Namespace: p.self.Namespace, StatefulSet: p.self.Set, Logger: p.log})
}

// ReportWaiting shows in the pod's status why the broker cannot start, until ctx ends. The operator
// copies that to the KafkaCluster.
func (p *Pod) ReportWaiting(ctx context.Context, reason func() error) {
	if p.api != nil {
		readiness.Run(ctx, readiness.Options{Client: p.api, Namespace: p.self.Namespace, Pod: p.self.Name, Logger: p.log, Ready: reason})
	}
}

// Run reports in the pod's status whether the broker is ready, and logs whether a CRD is too
// old. It also follows the broker's addresses and the teams. It returns when ctx ends.
func (p *Pod) Run(ctx context.Context, b Broker) {
	p.broker.Store(&b)
	var work sync.WaitGroup
	defer work.Wait()
	if p.addresses != nil {
		work.Go(func() { p.addresses.Follow(ctx, b.Advertise) })
	}
	work.Go(func() { p.teams.follow(ctx, b.SetProblems) })
	if p.api == nil {
		p.reportAPIServer(errNoToken)
		return
	}
	work.Go(func() { p.watchAPIServer(ctx) })
	namespace := p.leaseOf(b.ClusterID())
	work.Go(func() { _ = namespace.Await(ctx) }) // Refusal tells the result
	work.Go(func() { crdcheck.Run[v1alpha1.KafkaTopic](ctx, p.api, p.self.Namespace, p.log) })
	work.Go(func() { crdcheck.Run[v1alpha1.KafkaUser](ctx, p.api, p.self.Namespace, p.log) })
	p.pacer.Client, p.pacer.Logger = p.api, p.log
	p.pacer.Set = client.ObjectKey{Namespace: p.self.Namespace, Name: p.self.Set}
	served := false
	readiness.Run(ctx, readiness.Options{
		Client: p.api, Namespace: p.self.Namespace, Pod: p.self.Name, Logger: p.log,
		Updated: func(err error) { p.gateErr.Store(&err) },
		Ready: func() error {
			err := p.paced(ctx, b.Ready())
			if err == nil && !served { // a second cluster must not take over this one's clients
				err = namespace.Refusal()
			}
			served = served || err == nil
			return err
		},
	})
}

// leaseOf returns the Lease of this pod's cluster.
func (p *Pod) leaseOf(clusterID string) *lease.Lease {
	p.once.Do(func() {
		p.lease = lease.New(lease.Options{Client: p.api, Namespace: p.self.Namespace, ClusterID: clusterID, StatefulSet: p.self.Set, Logger: p.log})
	})
	return p.lease
}

// paced lets the delay of a rolling update pass while the broker waits for DNS caches, so that the
// two do not add up.
func (p *Pod) paced(ctx context.Context, ready error) error {
	if errors.Is(ready, declare.ErrSettling) {
		_ = p.pacer.Check(ctx, nil)
		return ready
	}
	return p.pacer.Check(ctx, ready)
}
