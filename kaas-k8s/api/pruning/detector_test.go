package pruning_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// server has one resource.
type server struct {
	t        *testing.T
	detector *pruning.Detector
	stored   map[string]any
	reads    int
	err      error
}

func newServer(t *testing.T) *server {
	s := &server{t: t}
	s.detector = pruning.New(func(context.Context, string, string, string) (*unstructured.Unstructured, error) {
		s.reads++
		return &unstructured.Unstructured{Object: s.stored}, s.err
	})
	return s
}

// put stores a resource, and reads it into o.
func (s *server) put(o metav1.Object, generation int, spec, managed string) metav1.Object {
	s.t.Helper()
	text := fmt.Appendf(nil, `{metadata: {name: a, namespace: ns, uid: u, generation: %d,
  managedFields: [{manager: m, fieldsV1: {"f:spec": %s}}]}, spec: %s}`, generation, managed, spec)
	s.stored = nil
	if err := errors.Join(yaml.Unmarshal(text, o), yaml.Unmarshal(text, &s.stored)); err != nil {
		s.t.Fatal(err)
	}
	return o
}

func (s *server) expect(o metav1.Object, want string) {
	s.t.Helper()
	if lost, err := s.detector.Check(s.t.Context(), o); err != nil || strings.Join(lost, " ") != want {
		s.t.Errorf("lost %q, want %q: %v", lost, want, err)
	}
}

func TestLostFieldsOfEachKind(t *testing.T) {
	const listener = `{"f:listeners": {'k:{"name":"b"}': {".": {}, "f:tls": {}, "f:authentication": {"f:clientCa": {"f:secretName": {}}}}}}`
	for name, test := range map[string]struct {
		o                   metav1.Object
		spec, managed, lost string
	}{
		"a list":             {&v1alpha1.KafkaUser{}, `{}`, `{"f:secretNamespaces": {'v:"shop"': {}}}`, "spec.secretNamespaces"},
		"an emptied list":    {&v1alpha1.KafkaUser{}, `{secretNamespaces: []}`, `{"f:secretNamespaces": {'v:"shop"': {}}}`, ""},
		"a removed list":     {&v1alpha1.KafkaUser{}, `{}`, `{".": {}}`, ""},
		"a setting":          {&v1alpha1.KafkaTopic{}, `{config: {a.b: 1}}`, `{"f:config": {"f:a.b": {}, "f:c.d": {}}}`, "spec.config.c.d"},
		"a flag":             {&v1alpha1.KafkaMirror{}, `{}`, `{"f:paused": {}, "f:groups": {}}`, "spec.groups spec.paused"},
		"a flag that is off": {&v1alpha1.KafkaMirror{}, `{paused: false}`, `{"f:paused": {}}`, ""},
		"of a newer CRD":     {&v1alpha1.KafkaTopic{}, `{future: 1}`, `{"f:future": {}}`, ""},
		"in an item": {
			&v1alpha1.KafkaCluster{}, `{listeners: [{name: a}, {name: b, tls: false, authentication: {type: tls}}]}`,
			listener, "spec.listeners.authentication.clientCa",
		},
		"a complete item": {
			&v1alpha1.KafkaCluster{}, `{listeners: [{name: a}, {name: b, tls: false, authentication: {clientCa: {secretName: s}}}]}`, listener, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			s.expect(s.put(test.o, 1, test.spec, test.managed), test.lost)
			if s.expect(test.o, test.lost); test.lost == "" && s.reads > 1 {
				t.Errorf("a complete resource was read %d times", s.reads)
			}
		})
	}
}

func TestLostFieldInAnAtomicList(t *testing.T) {
	const (
		managed = `{"f:authorization": {"f:acls": {}}}`
		whole   = `{authorization: {acls: [{host: 192.0.2.1}]}}`
		pruned  = `{authorization: {acls: [{}]}}`
	)
	s := newServer(t)
	s.expect(s.put(&v1alpha1.KafkaUser{}, 1, whole, managed), "")
	s.expect(s.put(&v1alpha1.KafkaUser{}, 1, pruned, managed), "spec.authorization")
	s.expect(s.put(&v1alpha1.KafkaUser{}, 1, pruned, managed), "spec.authorization")
	s.expect(s.put(&v1alpha1.KafkaUser{}, 1, whole, managed), "")
	s.expect(s.put(&v1alpha1.KafkaUser{}, 2, pruned, managed), "")
}

func TestUnconfirmedResourceIsAnError(t *testing.T) {
	s := newServer(t)
	cached := s.put(&v1alpha1.KafkaMirror{}, 1, `{}`, `{"f:paused": {}}`)
	s.put(&v1alpha1.KafkaMirror{}, 1, `{paused: true}`, `{"f:paused": {}}`) // the CRD is back
	if _, err := s.detector.Check(t.Context(), cached); !errors.Is(err, pruning.ErrChanged) {
		t.Errorf("a cache that is behind: %v", err)
	}
	s.err = errors.New("unavailable")
	if _, err := s.detector.Check(t.Context(), cached); !errors.Is(err, s.err) {
		t.Errorf("no API server: %v", err)
	}
}

func TestProblemEndsWithTheLossOrTheResource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		for name, end := range map[string]func(){
			"restored": func() { s.expect(s.put(&v1alpha1.KafkaMirror{}, 1, `{groups: g}`, `{"f:groups": {}}`), "") },
			"deleted":  func() { time.Sleep(3 * pruning.Recheck) },
		} {
			s.expect(s.put(&v1alpha1.KafkaMirror{}, 1, `{}`, `{"f:groups": {}}`), "spec.groups")
			if got := s.detector.Problem(); !strings.HasPrefix(got, `KafkaMirror ns/a has lost "spec.groups"`) {
				t.Errorf("the problem is %q", got)
			}
			if end(); s.detector.Problem() != "" {
				t.Errorf("%s: %s", name, s.detector.Problem())
			}
		}
	})
}
