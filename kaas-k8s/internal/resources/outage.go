package resources

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// ApplyCRDs is the command that installs or upgrades the CRDs.
const ApplyCRDs = "kubectl apply --server-side --force-conflicts -f deploy/helm/kaas/crds"

// maxOutageBackoff is the longest time between attempts to reach the API server.
const maxOutageBackoff = 30 * time.Second

// outage is what is known of the absence of the API server, or of the kind from it. It spares an
// API server in trouble the attempts of each single topic, and the log a line for each.
type outage struct {
	logger   zerolog.Logger
	kind     string
	unharmed string

	mu       sync.Mutex
	since    time.Time // zero: there is none
	failures int
	until    time.Time // no request is sent before
}

// left is how long to wait before the next call.
func (o *outage) left() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	return time.Until(o.until)
}

// over notes a call that got through.
func (o *outage) over() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.since.IsZero() {
		o.logger.Info().Dur("away", time.Since(o.since)).Msgf("%s resources can be read and written again", o.kind)
		o.since, o.failures, o.until = time.Time{}, 0, time.Time{}
	}
}

// failed notes a call that did not.
func (o *outage) failed(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	if o.since.IsZero() {
		o.since = now
		o.logger.Warn().Err(err).Msg(o.advice(err))
	}
	if !now.Before(o.until) { // calls side by side fail together, and count once
		o.failures++
		o.until = now.Add(retry.Delay(time.Second, maxOutageBackoff, o.failures))
	}
}

func (o *outage) advice(err error) string {
	switch {
	case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		return fmt.Sprintf("the namespace is being deleted, and %s resources with it. %s without them", o.kind, o.unharmed)
	case apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err):
		return fmt.Sprintf("%s resources cannot be read: give the brokers' service account the Role of the chart. %s without them", o.kind, o.unharmed)
	case isGone(err):
		return fmt.Sprintf("%s resources do not exist here: install the CRDs of kaas (%s). %s without them", o.kind, ApplyCRDs, o.unharmed)
	}
	return fmt.Sprintf("the Kubernetes API cannot be reached, %s resources follow later. %s", o.kind, o.unharmed)
}

// isOutage reports whether an error of a write is about the API server, not about what was written.
// One resource that etcd finds too large, which the API server calls an internal error, must not
// make all others wait.
func isOutage(err error) bool {
	if strings.Contains(err.Error(), "etcdserver: request is too large") {
		return false
	}
	var status apierrors.APIStatus
	return !errors.As(err, &status) || status.Status().Code >= 500 || apierrors.IsTooManyRequests(err) || apierrors.IsUnauthorized(err)
}
