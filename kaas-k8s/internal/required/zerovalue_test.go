package required_test

import (
	"bytes"
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/clusterstatus"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/endpoints"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/lease"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/mirrors"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/readiness"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/users"
)

// world is an API server and an empty cluster. A call that would change a topic or a user panics.
type world struct {
	topics.Term

	api   client.WithWatch
	log   zerolog.Logger
	acted atomic.Bool // something was written to the API server, watched, or removed
}

type userTerm struct{ users.Term }

func (*world) Assignment() *assignment.Assignment            { return &assignment.Assignment{} }
func (*world) Watch(chan<- struct{}) func()                  { return func() {} }
func (*world) Volumes() []declare.Volume                     { return nil }
func (*world) Partitions() (all, leaderless int)             { return 1, 0 }
func (*world) DeclaredMirrors() []string                     { return nil }
func (*world) UndeclareMirror(context.Context, string) error { return nil }
func (*world) DeclareMirror(context.Context, declare.DeclaredMirror) error {
	return nil
}
func (*world) MirrorStatus(string) (s declare.MirrorStatus, known bool) { return s, false }
func (userTerm) DeclaredUsers() []string                                { return nil }
func (userTerm) EnforcesACLs() bool                                     { return true }

func noProblems(context.Context) ([]declare.Problem, bool) { return nil, true }

func newWorld(t *testing.T) *world {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme), coordinationv1.AddToScheme(scheme), discoveryv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	w := &world{}
	meta := metav1.ObjectMeta{Namespace: "data", Name: "kaas", Labels: map[string]string{discoveryv1.LabelServiceName: "brokers"}}
	w.api = fake.NewClientBuilder().WithScheme(scheme).WithObjects(
		&v1alpha1.KafkaCluster{ObjectMeta: meta}, &v1alpha1.KafkaMirror{ObjectMeta: meta},
		&discoveryv1.EndpointSlice{ObjectMeta: meta, Endpoints: []discoveryv1.Endpoint{{TargetRef: &corev1.ObjectReference{Name: "kaas-0"}}}},
	).WithInterceptorFuncs(interceptor.Funcs{
		Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error { return w.act() },
		SubResourcePatch: func(context.Context, client.Client, string, client.Object, client.Patch, ...client.SubResourcePatchOption) error {
			return w.act()
		},
		Watch: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
			return watch.NewFake(), w.act()
		},
	}).Build()
	return w
}

func (w *world) act() error {
	w.acted.Store(true)
	return nil
}

// check runs a package for two minutes without each field. The package either does its work, or
// does nothing and logs the name of the field.
func check[T any](t *testing.T, refused string, options func(*world) T, run func(context.Context, *world, T)) {
	t.Helper()
	eachField(t, func(t *testing.T, field string, leaveOut func(*T)) {
		synctest.Test(t, func(t *testing.T) {
			var logged bytes.Buffer
			w := newWorld(t)
			w.log = zerolog.New(zerolog.SyncWriter(&logged))
			o := options(w)
			leaveOut(&o)
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			run(ctx, w, o)
			named := strings.Contains(logged.String(), ".Options."+field) && strings.Contains(logged.String(), " is required")
			if want := slices.Contains(strings.Fields(refused), field); named != want || w.acted.Load() == want {
				t.Errorf("refused: %t, acted: %t, log: %s", named, w.acted.Load(), &logged)
			}
		})
	})
}

func TestClusterStatusZeroOptions(t *testing.T) {
	check(t, "Client Cluster Cluster.Namespace Cluster.Name Pod", func(w *world) clusterstatus.Options {
		return clusterstatus.Options{
			Client: w.api, Cluster: client.ObjectKey{Namespace: "data", Name: "kaas"}, Pod: "kaas-0", Version: "1", Logger: w.log,
			MissingData: func() ([]string, bool) { return nil, true }, Problems: noProblems,
			FormatLevel: func() int { return 1 }, LastBackup: time.Now, OperatorDown: func(bool) {},
		}
	}, func(ctx context.Context, w *world, o clusterstatus.Options) { clusterstatus.Run(ctx, o, w) })
}

func TestEndpointsZeroOptions(t *testing.T) {
	check(t, "Client Namespace Service Self PodOf Fenced Remove", func(w *world) endpoints.Options {
		return endpoints.Options{
			Client: w.api, Namespace: "data", Service: "brokers", Self: "kaas-0", Logger: w.log,
			PodOf: func(int32) string { return "kaas-1" }, Fenced: func() []int32 { return []int32{1} },
			Remove: func(int32) error { return w.act() },
		}
	}, func(ctx context.Context, _ *world, o endpoints.Options) { endpoints.Run(ctx, o) })
}

func TestLeaseZeroOptions(t *testing.T) {
	check(t, "Client Namespace ClusterID", func(w *world) lease.Options {
		return lease.Options{Client: w.api, Namespace: "data", ClusterID: "c", Logger: w.log}
	}, func(ctx context.Context, w *world, o lease.Options) {
		l := lease.New(o)
		l.Hold(ctx, "kaas-0", 1, func(context.Context) {})
		if (l.Refusal() == nil) != w.acted.Load() {
			t.Errorf("%+v: refusal %v", o, l.Refusal())
		}
	})
}

func TestMirrorsZeroOptions(t *testing.T) {
	check(t, "Client Namespace", func(w *world) mirrors.Options {
		return mirrors.Options{Client: w.api, Namespace: "data", Secrets: []string{"source"}, Logger: w.log}
	}, func(ctx context.Context, w *world, o mirrors.Options) {
		if mirrors.Run(ctx, o, w); o.Secrets == nil && w.acted.Swap(true) {
			t.Error("mirrors are applied without Secrets")
		}
	})
}

func TestReadinessZeroOptions(t *testing.T) {
	check(t, "Client Namespace Pod Ready", func(w *world) readiness.Options {
		return readiness.Options{Client: w.api, Namespace: "data", Pod: "kaas-0", Ready: func() error { return nil }, Logger: w.log}
	}, func(ctx context.Context, _ *world, o readiness.Options) { readiness.Run(ctx, o) })
}

func TestPacerWithoutClientDelaysNothing(t *testing.T) {
	if err := new(readiness.Pacer).Check(t.Context(), nil); err != nil {
		t.Error(err)
	}
}

type store struct{ cache.Store }

func (store) Distrust() {}

func TestSourceZeroOptions(t *testing.T) {
	check(t, "Client Namespace New NewList", func(w *world) resources.Options {
		return resources.Options{
			Client: w.api, Namespace: "data", Kind: "KafkaUser", Unharmed: "Users stay", ListDecides: true, Logger: w.log,
			New:     func() client.Object { return &v1alpha1.KafkaUser{} },
			NewList: func() client.ObjectList { return &v1alpha1.KafkaUserList{} },
		}
	}, func(ctx context.Context, w *world, o resources.Options) {
		s := resources.NewSource(o)
		err := s.Create(ctx, &v1alpha1.KafkaUser{})
		s.Tell(ctx, &v1alpha1.KafkaUser{}, "Normal", "Tested", "")
		meant, _ := s.Outlive(ctx)
		s.Follow(ctx, store{cache.NewStore(cache.MetaNamespaceKeyFunc)})
		if works := w.acted.Load(); meant != works || (err == nil) != works || (s.ReadError() == nil) != works {
			t.Errorf("%+v: meant %t, Create: %v, ReadError: %v", o, meant, err, s.ReadError())
		}
	})
}

func TestTopicsZeroOptions(t *testing.T) {
	check(t, "Client Namespace", func(w *world) topics.Options {
		return topics.Options{
			Client: w.api, Namespace: "data", Cluster: "kaas", KeepDeleted: time.Hour, GitWins: true,
			ArgoCD: &topics.ArgoCD{}, Problems: noProblems, Logger: w.log,
		}
	}, func(ctx context.Context, w *world, o topics.Options) { topics.New(o).Run(ctx, w) })
}

func TestUsersZeroOptions(t *testing.T) {
	check(t, "Client Namespace Cluster", func(w *world) users.Options {
		return users.Options{
			Client: w.api, Namespace: "data", Cluster: "kaas", Operator: true, Restricted: true,
			Report: func([]declare.Problem) {}, Logger: w.log,
		}
	}, func(ctx context.Context, _ *world, o users.Options) { users.New(o).Run(ctx, userTerm{}) })
}

// eachField runs test for each exported field of T, including nested ones, and once for none.
// leaveOut sets that field to its zero value.
func eachField[T any](t *testing.T, test func(t *testing.T, field string, leaveOut func(*T))) {
	t.Run("complete", func(t *testing.T) { test(t, "", func(*T) {}) })
	var visit func(prefix string, parent []int, of reflect.Type)
	visit = func(prefix string, parent []int, of reflect.Type) {
		for f := range of.Fields() {
			if !f.IsExported() {
				continue
			}
			name, index := prefix+f.Name, slices.Concat(parent, f.Index)
			t.Run(name, func(t *testing.T) {
				test(t, name, func(o *T) { reflect.ValueOf(o).Elem().FieldByIndex(index).SetZero() })
			})
			if f.Type.Kind() == reflect.Struct {
				visit(name+".", index, f.Type)
			}
		}
	}
	visit("", nil, reflect.TypeFor[T]())
}
