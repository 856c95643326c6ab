//go:build kubernetes

package main

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"
	"sigs.k8s.io/controller-runtime/pkg/client"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/command"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/addresses"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/crdcheck"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/endpoints"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/identity"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/lease"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/readiness"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
	"github.com/kaas-rs/kaas/kaas-telemetry"
)

// pod is the pod that this process is the broker of. Its methods are those of a command.Platform,
// in the order in which they are called; elected comes at any time after prepare.
type pod struct {
	*identity.Pod
	log zerolog.Logger
	api client.WithWatch // nil when Kubernetes gives this pod no access

	calls   apiCalls
	gateErr atomic.Pointer[error]             // of the last update of the readiness gate
	broker  atomic.Pointer[broker.Broker]     // nil before beside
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

func (p *pod) identify(environ []string) (completed []string, err error) {
	p.Pod, completed, err = identity.Read(environ)
	if err == nil && p.RackLabel != "" {
		completed, p.rackErr = p.withRack(completed)
	}
	return withGroupAccess(completed), err
}

// withGroupAccess makes kaas.storage.group.access true unless it is set: on Kubernetes a pod's
// group is stable, and its user may change.
func withGroupAccess(environ []string) []string {
	const assignment = "KAAS_STORAGE_GROUP_ACCESS="
	if slices.ContainsFunc(environ, func(entry string) bool { return strings.HasPrefix(entry, assignment) }) {
		return environ
	}
	return append(environ, assignment+"true")
}

// prepare does not call the API server, because an existing cluster must serve even if that is
// unavailable for hours.
func (p *pod) prepare(_ context.Context, o *broker.Options) error {
	p.log, p.version = o.Logger, o.Version
	o.Deployment, o.TakeOverFrom = p.Namespace+"/"+p.Cluster, p.TakeOverFrom
	o.MayCreateCluster = p.mayCreateCluster
	if p.rackErr != nil {
		p.log.Warn().Err(p.rackErr).Msg("the broker has no rack until it restarts")
	}
	if p.AddressesFile != "" {
		p.addresses = &addresses.File{Path: p.AddressesFile, Logger: p.log}
		o.Advertised, o.OutsideListeners = p.addresses.Read(), map[string]func() string{}
		for name := range strings.FieldsSeq(strings.ReplaceAll(p.OutsideListeners, ",", " ")) {
			o.OutsideListeners[name] = func() string { return p.addresses.Pending(name) }
		}
	}
	if err := p.teams.open(p.Namespace, o.Config); err != nil {
		return err
	}
	o.TopicLimit, o.TopicPrefixes, o.QuotaGroup = p.topicLimit, p.teams.prefixes, p.teams.quotaGroup
	api, err := connect(p.log, &p.calls)
	if err != nil {
		p.log.Warn().Err(err).Msg("Kubernetes gives this pod no access, so that KafkaTopic resources have no effect and the pod does not become ready; " +
			"set automountServiceAccountToken")
		return nil
	}
	p.api, o.Elected, o.MissingData, o.CheckPlatform = api, p.elected, p.missingData, p.checkAPIServer
	successors := &endpoints.Successors{
		Client: api, Set: client.ObjectKey{Namespace: p.Namespace, Name: p.Set}, Service: p.Service, Self: p.Name,
	}
	o.SuccessorPending, p.pacer.NoneReady = successors.Pending, successors.NoneReady
	p.pruning = pruning.New(p.readStored)
	if p.NoReadinessGate {
		o.DelayReady = p.pacer.Err
	}
	return nil
}

// mayCreateCluster is broker.Options.MayCreateCluster. The kubelet starts no container without its
// volumes, but a local or hostPath volume may be a directory whose share is missing on this node.
func (p *pod) mayCreateCluster(ctx context.Context) error {
	if p.api == nil {
		return nil // this pod never becomes ready
	}
	return lease.RefuseRunning(ctx, lease.Options{Client: p.api, Namespace: p.Namespace, StatefulSet: p.Set, Logger: p.log})
}

// export starts the exporters with the names of this pod, and measures its calls to the API server.
func (p *pod) export(ctx context.Context, o *broker.Options) (command.Telemetry, error) {
	t, err := exportAs(ctx, o, telemetry.Process{Cluster: p.Cluster, Pod: p.Name, Namespace: p.Namespace})
	if err != nil {
		return nil, err
	}
	if err := p.calls.measure(t.MeterProvider()); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

// waiting reports in the pod's status why the broker cannot start. The operator copies that to the
// KafkaCluster.
func (p *pod) waiting(ctx context.Context, reason func() error) {
	if p.api != nil {
		readiness.Run(ctx, readiness.Options{Client: p.api, Namespace: p.Namespace, Pod: p.Name, Logger: p.log, Ready: reason})
	}
}

// beside reports in the pod's status whether the broker is ready, and logs whether a CRD is too
// old. It also follows the broker's addresses and the teams.
func (p *pod) beside(ctx context.Context, b *broker.Broker) {
	p.broker.Store(b)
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
	work.Go(func() { crdcheck.Run[v1alpha1.KafkaTopic](ctx, p.api, p.Namespace, p.log) })
	work.Go(func() { crdcheck.Run[v1alpha1.KafkaUser](ctx, p.api, p.Namespace, p.log) })
	p.pacer.Client, p.pacer.Logger = p.api, p.log
	p.pacer.Set = client.ObjectKey{Namespace: p.Namespace, Name: p.Set}
	served := false
	readiness.Run(ctx, readiness.Options{
		Client: p.api, Namespace: p.Namespace, Pod: p.Name, Logger: p.log,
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
func (p *pod) leaseOf(clusterID string) *lease.Lease {
	p.once.Do(func() {
		p.lease = lease.New(lease.Options{Client: p.api, Namespace: p.Namespace, ClusterID: clusterID, StatefulSet: p.Set, Logger: p.log})
	})
	return p.lease
}

// paced lets the delay of a rolling update pass while the broker waits for DNS caches, so that the
// two do not add up.
func (p *pod) paced(ctx context.Context, ready error) error {
	if errors.Is(ready, broker.ErrSettling) {
		_ = p.pacer.Check(ctx, nil)
		return ready
	}
	return p.pacer.Check(ctx, ready)
}
