package crdcheck

import (
	"context"
	"reflect"
	"strings"
	"time"

	"github.com/rs/zerolog"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const interval = 30 * time.Second

// Run checks the CRD of T, a resource type of v1alpha1, until it is current or ctx ends. It logs
// each problem once, with the command that solves it.
func Run[T any](ctx context.Context, api client.Writer, namespace string, log zerolog.Logger) {
	kind := reflect.TypeFor[T]()
	log = log.With().Str("kind", kind.Name()).Logger()
	for reported := unknown; ; {
		err := api.Create(ctx, probe(kind, namespace), client.DryRunAll, client.FieldValidation(metav1.FieldValidationStrict))
		switch found := stateOf(err); found {
		case current:
			if reported != unknown {
				log.Info().Msg("the CRD is current now")
			}
			return
		case missing, outdated:
			if found != reported {
				log.Warn().Err(err).Msgf("the CRD is %s; with the chart of this version, run: %s", found, resources.ApplyCRDs)
			}
			reported = found
		case unknown:
		}
		if !resources.Sleep(ctx, interval) {
			return
		}
	}
}

type state string

const (
	unknown  state = "unknown"
	missing  state = "missing"
	outdated state = "older than this broker"
	current  state = "current"
)

// stateOf reads the answer to a probe. Unknown fields are refused before any value is validated.
func stateOf(err error) state {
	switch {
	case err != nil && strings.Contains(err.Error(), "unknown field"):
		return outdated
	case err == nil, apierrors.IsInvalid(err):
		return current
	case apierrors.IsNotFound(err):
		return missing
	}
	return unknown
}

func probe(kind reflect.Type, namespace string) *unstructured.Unstructured {
	fields := fieldsOf(kind)
	object := &unstructured.Unstructured{Object: map[string]any{"spec": fields["spec"], "status": fields["status"]}}
	object.SetGroupVersionKind(v1alpha1.GroupVersion().WithKind(kind.Name()))
	object.SetNamespace(namespace)
	object.SetGenerateName("kaas-check-")
	return object
}
