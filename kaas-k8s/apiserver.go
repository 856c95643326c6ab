package k8s

import (
	"context"
	"errors"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/lease"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	apiCheckInterval = 5 * time.Second
	// maxFailedChecks in a row are a problem. The restart of an API server fails fewer.
	maxFailedChecks = 3
)

var errNoToken = errors.New("the pod has no service account token")

// checkAPIServer is declare.Platform.CheckPlatform. It reads the Lease, as a new controller does first.
func (p *Pod) checkAPIServer(ctx context.Context) error {
	return client.IgnoreNotFound(p.api.Get(ctx, client.ObjectKey{Namespace: p.self.Namespace, Name: lease.Name}, &coordinationv1.Lease{}))
}

// watchAPIServer lists a problem while this broker cannot use the API server, until ctx ends. Such a
// broker serves, and passes its probes, so nothing else shows that its pod gets no clients.
func (p *Pod) watchAPIServer(ctx context.Context) {
	failures := 0
	for {
		err := p.tryAPIServer(ctx)
		if ctx.Err() != nil {
			return
		}
		failures++
		if err == nil {
			failures = 0
		}
		if err == nil || failures >= maxFailedChecks {
			p.reportAPIServer(err)
		}
		if !resources.Sleep(ctx, apiCheckInterval) {
			return
		}
	}
}

// tryAPIServer includes the readiness gate, which needs another permission than the Lease.
func (p *Pod) tryAPIServer(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, apiCheckInterval)
	defer cancel()
	if err := p.checkAPIServer(ctx); err != nil {
		return err
	}
	if err := p.gateErr.Load(); err != nil && !p.self.NoReadinessGate {
		return *err
	}
	return nil
}

// reportAPIServer removes the problem if err is nil.
func (p *Pod) reportAPIServer(err error) {
	const source = "API server"
	if err == nil {
		p.setProblems(source, nil)
		return
	}
	fault, remedy := "cannot be reached", "check that it runs, and that network policies allow egress to it"
	switch {
	case errors.Is(err, errNoToken):
		remedy = "set automountServiceAccountToken"
	case apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err):
		fault, remedy = "refuses this broker", "give its service account the Role of the chart"
	}
	message := fmt.Sprintf("the Kubernetes API server %s, so a new pod gets no clients, and changes of resources may have no effect: %s (%v)",
		fault, remedy, err)
	p.setProblems(source, []declare.Problem{{Kind: declare.APIServerUnavailable, Message: message}})
}
