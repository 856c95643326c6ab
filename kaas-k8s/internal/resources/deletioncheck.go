package resources

import (
	"context"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// A deletion is checked again and again for a while. An API server may learn only after its first
// deletions that the kind itself is being deleted, and the CRD may be recreated a second later, as
// `kubectl replace --force` does.
const (
	checkPeriod         = 2 * time.Second
	initialCheckBackoff = 100 * time.Millisecond
	// quickProbeTimeout bounds the wait for an admission webhook under Options.ListDecides.
	quickProbeTimeout = 3 * time.Second
	// maxCheckBackoff is the longest time between attempts to get an answer.
	maxCheckBackoff = time.Minute
)

// fate says whether the kind and the namespace still exist.
type fate int

const (
	unknown fate = iota
	alive
	going // or gone
)

// Outlive finds out whether the kind and the namespace have outlived deletions that were just
// reported, which shows that those were intentional. Deleting a CRD or a namespace first deletes
// each resource, just as a user would. It retries until there is an answer; known is false if ctx
// ends first.
func (s *Source) Outlive(ctx context.Context) (meant, known bool) {
	if s.invalid != nil {
		return false, false
	}
	began := time.Now()
	found := s.fate(ctx)
	for last := false; !last && found == alive; {
		if !Sleep(ctx, initialCheckBackoff) {
			return false, false
		}
		last = time.Since(began) >= checkPeriod
		found = s.fate(ctx)
	}
	return found == alive, found != unknown && ctx.Err() == nil
}

// CheckDeletions finds out which deletions are intentional, until ctx ends. D is a set of
// deletions: unchecked returns those that have not been verified, and record receives the verdict
// on them. reported signals new ones. stays tells the log what an unintended deletion leaves in
// place.
func CheckDeletions[D any](ctx context.Context, s *Source, reported <-chan struct{}, unchecked func() D, record func(all D, meant bool), stays string) {
	for {
		select {
		case <-reported:
		case <-ctx.Done():
			return
		}
		all := unchecked()
		meant, known := s.Outlive(ctx)
		if !known {
			return // the next controller finds the resources missing from its list
		}
		if !meant {
			s.options.Logger.Warn().Msgf("%s resources were deleted together with their kind or namespace: %s", s.options.Kind, stays)
		}
		record(all, meant)
	}
}

// fate asks until there is an answer, or ctx ends.
func (s *Source) fate(ctx context.Context) fate {
	backoff := retry.Backoff{Initial: time.Second, Max: maxCheckBackoff}
	for {
		delay := backoff.Next()
		found, err := s.fateByCreate(ctx)
		if found == unknown && s.options.ListDecides {
			found, err = s.fateByList(ctx)
		}
		if found == unknown && s.options.DoubtSpares && ctx.Err() == nil {
			found = going
		}
		if found != unknown {
			return found
		}
		if ctx.Err() == nil {
			s.options.Logger.Warn().Err(err).Dur("pause", delay).
				Msgf("cannot check whether a deleted %s was meant to be deleted, what it declared stays until then", s.options.Kind)
		}
		if !Sleep(ctx, delay) {
			return unknown
		}
	}
}

// fateByCreate makes a dry run. Unlike a list, it shows that the kind or the namespace is still
// being deleted.
func (s *Source) fateByCreate(ctx context.Context) (fate, error) {
	timeout := callTimeout
	if s.options.ListDecides {
		timeout = quickProbeTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	probe := s.options.New()
	probe.SetGenerateName("kaas-check-")
	probe.SetNamespace(s.options.Namespace)
	err := s.options.Client.Create(ctx, probe, client.DryRunAll)
	return fateBy(err), err
}

func (s *Source) fateByList(ctx context.Context) (fate, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	switch err := s.options.Client.List(ctx, s.options.NewList(), s.selection(metav1.ListOptions{Limit: 1})); {
	case err == nil:
		return alive, nil
	case isGone(err):
		return going, err
	default:
		return unknown, err
	}
}

// fateBy interprets the result of a dry-run creation. A caller without permission to create learns
// nothing, because authorization comes first. A refusal for content or policy proves that the kind
// and the namespace exist.
func fateBy(err error) fate {
	switch {
	case err == nil:
		return alive
	case isGone(err):
		return going
	case apierrors.IsForbidden(err) && strings.Contains(err.Error(), "cannot create resource"):
		return unknown
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err), apierrors.IsBadRequest(err), apierrors.IsAlreadyExists(err):
		return alive
	}
	return unknown
}

// isGone reports whether an error says that there is no such kind or namespace, or that it is being
// deleted. Depending on its version, the API server answers 405 or 403 while it deletes a CRD.
func isGone(err error) bool {
	return apierrors.IsNotFound(err) || apierrors.IsMethodNotSupported(err) || meta.IsNoMatchError(err) ||
		apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) ||
		apierrors.IsForbidden(err) && strings.Contains(err.Error(), "custom resource definition is terminating")
}
