package crdcheck_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/crdcheck"
)

// server gives its answers in turn, and keeps the last request.
type server struct {
	client.Writer
	answers []error
	probe   map[string]any
	options client.CreateOptions
}

func (s *server) Create(_ context.Context, o client.Object, options ...client.CreateOption) error {
	s.probe = o.(*unstructured.Unstructured).Object
	s.options.ApplyOptions(options)
	answer := s.answers[0]
	s.answers = s.answers[1:]
	return answer
}

func TestEachProblemIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unavailable := errors.New("connection refused")
		missing := apierrors.NewNotFound(schema.GroupResource{}, "")
		old := apierrors.NewBadRequest(`strict decoding error: unknown field "spec.storage"`)
		invalid := apierrors.NewInvalid(schema.GroupKind{}, "", nil)
		api := &server{answers: []error{unavailable, missing, missing, old, unavailable, old, invalid}}
		var log strings.Builder
		crdcheck.Run[v1alpha1.KafkaTopic](t.Context(), api, "kafka", zerolog.New(&log))
		for words, want := range map[string]int{"\n": 3, "is missing": 1, "spec.storage": 1, "run: kubectl apply": 2, "current now": 1} {
			if got := strings.Count(log.String(), words); got != want {
				t.Errorf("%q is logged %d times, want %d:\n%s", words, got, want, &log)
			}
		}
		if len(api.options.DryRun) == 0 || api.options.FieldValidation != "Strict" {
			t.Errorf("the probe is no strict dry run: %+v", api.options)
		}
	})
}

type property struct {
	Properties  map[string]property
	Items       *property
	KeepUnknown bool `json:"x-kubernetes-preserve-unknown-fields"`
}

// With a field too few an old CRD would go unnoticed. With one too many the current one would be
// called old.
func TestProbeHasTheFieldsOfTheCRD(t *testing.T) {
	for plural, run := range map[string]func(context.Context, client.Writer, string, zerolog.Logger){
		"kafkatopics": crdcheck.Run[v1alpha1.KafkaTopic],
		"kafkausers":  crdcheck.Run[v1alpha1.KafkaUser],
	} {
		text, err := os.ReadFile("../../../deploy/crds/kaas.rs_" + plural + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		var crd struct {
			Spec struct {
				Versions []struct {
					Schema struct{ OpenAPIV3Schema property }
				}
			}
		}
		if err := yaml.Unmarshal(text, &crd); err != nil {
			t.Fatal(err)
		}
		api := &server{answers: []error{nil}}
		run(t.Context(), api, "kafka", zerolog.Nop())
		api.probe["metadata"] = nil // a CRD does not describe it
		compare(t, plural, crd.Spec.Versions[0].Schema.OpenAPIV3Schema, api.probe)
	}
}

func compare(t *testing.T, path string, p property, value any) {
	t.Helper()
	if p.KeepUnknown {
		return
	}
	if p.Items != nil {
		p = *p.Items
		if list, ok := value.([]any); ok {
			value = list[0]
		}
	}
	fields, _ := value.(map[string]any)
	if got, want := slices.Sorted(maps.Keys(fields)), slices.Sorted(maps.Keys(p.Properties)); !slices.Equal(got, want) {
		t.Errorf("%s: the probe has %v, the CRD %v", path, got, want)
	}
	for name, inner := range p.Properties {
		compare(t, path+"."+name, inner, fields[name])
	}
}
