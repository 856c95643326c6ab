package teams_test

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources/fakeapi"
)

// statusDelay is what each write of a status takes, so that a flood keeps its workers busy.
const statusDelay = 100 * time.Millisecond

var (
	errNoRole      = apierrors.NewForbidden(schema.GroupResource{}, "", errors.New(`the User "kaas" cannot create resource`))
	errUnreachable = errors.New("connection refused")
)

type namespace struct {
	topics *fakeapi.Server[v1alpha1.KafkaTopic, *v1alpha1.KafkaTopic]
	users  *fakeapi.Server[v1alpha1.KafkaUser, *v1alpha1.KafkaUser]
}

// refuse makes every call fail; nil ends that.
func (n namespace) refuse(err error) {
	n.topics.Refuse(err)
	n.users.Refuse(err)
}

// apiServer leads each call to the fake of its namespace and kind.
type apiServer struct {
	client.WithWatch // nil

	namespaces sync.Map
	verifiers  sync.Map // the operator's shared Secret: auth.Credential by user
}

func (a *apiServer) in(name string) namespace {
	n, known := a.namespaces.Load(name)
	if !known {
		n, _ = a.namespaces.LoadOrStore(name, namespace{fakeapi.New[v1alpha1.KafkaTopic]("kafkatopics"), fakeapi.New[v1alpha1.KafkaUser]("kafkausers")})
	}
	return n.(namespace)
}

// of sends all events to the fake of the topics.
func (a *apiServer) of(name string, o runtime.Object) client.WithWatch {
	switch o.(type) {
	case *v1alpha1.KafkaUser, *v1alpha1.KafkaUserList:
		return a.in(name).users
	}
	return a.in(name).topics
}

func (a *apiServer) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	if key != (client.ObjectKey{Namespace: home, Name: "kaas-credentials"}) {
		return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
	}
	secret := o.(*corev1.Secret)
	secret.Data = map[string][]byte{}
	for user, credential := range a.verifiers.Range {
		secret.Data[user.(string)], _ = json.Marshal(credential.(auth.Credential))
	}
	return nil
}

func (a *apiServer) List(ctx context.Context, list client.ObjectList, with ...client.ListOption) error {
	return a.of(new(client.ListOptions).ApplyOptions(with).Namespace, list).List(ctx, list, with...)
}

func (a *apiServer) Watch(ctx context.Context, list client.ObjectList, with ...client.ListOption) (watch.Interface, error) {
	return a.of(new(client.ListOptions).ApplyOptions(with).Namespace, list).Watch(ctx, list, with...)
}

func (a *apiServer) Create(ctx context.Context, o client.Object, with ...client.CreateOption) error {
	return a.of(o.GetNamespace(), o).Create(ctx, o, with...)
}

func (a *apiServer) Delete(ctx context.Context, o client.Object, with ...client.DeleteOption) error {
	return a.of(o.GetNamespace(), o).Delete(ctx, o, with...)
}

func (a *apiServer) Patch(ctx context.Context, o client.Object, patch client.Patch, with ...client.PatchOption) error {
	return a.of(o.GetNamespace(), o).Patch(ctx, o, patch, with...)
}

func (a *apiServer) Status() client.SubResourceWriter { return statusWriter{api: a} }

type statusWriter struct {
	client.SubResourceWriter // nil

	api *apiServer
}

func (w statusWriter) Patch(ctx context.Context, o client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
	time.Sleep(statusDelay)
	return w.api.of(o.GetNamespace(), o).Status().Patch(ctx, o, patch)
}
