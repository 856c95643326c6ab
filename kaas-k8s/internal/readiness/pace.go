package readiness

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// MinReadyAnnotation of the StatefulSet is how many seconds a new broker serves before a rolling
// update replaces the next one.
const MinReadyAnnotation = "kaas.rs/min-ready-seconds"

const (
	// unknownDelay is how long readiness is delayed while the StatefulSet cannot be read.
	unknownDelay = 10 * time.Second
	// aloneDelay is how long it is delayed while no other broker is ready. Brokers of older
	// releases are unready for a moment whenever they take partitions over.
	aloneDelay = 10 * time.Second
)

var errUndecided = errors.New("the StatefulSet was not read yet, so a rolling update may be under way")

// Pacer delays the first readiness of a broker during a rolling update. Some versions of Kubernetes
// ignore minReadySeconds of a Parallel StatefulSet, but all of them wait for a pod to be ready.
//
// It does not delay the last broker of an update, and ends early when no other broker is ready,
// because the bootstrap Service then has no endpoint.
type Pacer struct {
	Client client.Reader
	Set    client.ObjectKey // the StatefulSet
	Logger zerolog.Logger
	// NoneReady reports whether all other ready pods are terminating. The StatefulSet counts those
	// as ready, and their brokers wait for this one. May be nil.
	NoneReady func(context.Context) bool

	servingSince time.Time
	aloneSince   time.Time     // zero while another broker is ready
	delay        time.Duration // as last read; 0 before
	reason       atomic.Pointer[error]
	over         atomic.Bool
}

// Err returns why readiness is delayed, or nil. It is safe for concurrent use.
func (p *Pacer) Err() error {
	if p.over.Load() {
		return nil
	}
	if reason := p.reason.Load(); reason != nil {
		return *reason
	}
	return errUndecided
}

// Check takes the broker's own readiness and returns that of its pod. One goroutine calls it about
// once a second.
func (p *Pacer) Check(ctx context.Context, serving error) error {
	if serving != nil || p.over.Load() {
		p.servingSince = time.Time{}
		return serving
	}
	if p.servingSince.IsZero() {
		p.servingSince = time.Now()
	}
	if time.Since(p.servingSince) >= p.wanted(ctx) {
		p.over.Store(true)
	}
	return p.Err()
}

// wanted returns how long the broker has to serve before its pod is ready.
func (p *Pacer) wanted(ctx context.Context) time.Duration {
	if p.Client == nil {
		p.Logger.Error().Msg("brokers cannot pace rolling updates: readiness.Pacer.Client is required")
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	set := &appsv1.StatefulSet{}
	switch err := p.Client.Get(ctx, p.Set, set); {
	case apierrors.IsForbidden(err):
		p.Logger.Warn().Err(err).Msg("brokers cannot pace rolling updates; allow them to get their StatefulSet")
		return 0
	case apierrors.IsNotFound(err):
		return 0
	case err != nil && p.delay == 0:
		return unknownDelay
	case err != nil:
		return p.delay
	}
	seconds, _ := strconv.ParseUint(set.Annotations[MinReadyAnnotation], 10, 31) // 0 without one
	if seconds == 0 || set.Status.UpdatedReplicas >= set.Status.Replicas {
		return 0
	}
	switch {
	case set.Status.ReadyReplicas > 0 && (p.NoneReady == nil || !p.NoneReady(ctx)):
		p.aloneSince = time.Time{}
	case p.aloneSince.IsZero():
		p.aloneSince = time.Now()
	case time.Since(p.aloneSince) >= aloneDelay:
		return 0
	}
	if delay := time.Duration(seconds) * time.Second; delay != p.delay {
		reason := fmt.Errorf("the broker serves; the rolling update goes on when it has done so for %d s", seconds)
		p.delay = delay
		p.reason.Store(&reason)
		p.Logger.Info().Dur("delay", delay).Msg("delaying readiness to pace the rolling update")
	}
	return p.delay
}
