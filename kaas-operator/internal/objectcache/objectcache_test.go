package objectcache_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kaas-rs/kaas/kaas-operator/internal/must"
	"github.com/kaas-rs/kaas/kaas-operator/internal/objectcache"
	"github.com/kaas-rs/kaas/kaas-operator/internal/operatortest"
)

const payload = "payload"

func metadata(name string, managed bool) metav1.ObjectMeta {
	meta := metav1.ObjectMeta{Namespace: "ns", Name: name, Annotations: map[string]string{"note": payload}}
	if managed {
		meta.Labels = map[string]string{"app.kubernetes.io/managed-by": "kaas-operator"}
	}
	return meta
}

func TestForeignObjectsKeepOnlyTheirNames(t *testing.T) {
	data := map[string]string{"key": payload}
	for name, c := range map[string]struct {
		object client.Object
		kept   bool
	}{
		"foreign Secret":      {&corev1.Secret{ObjectMeta: metadata("a", false), StringData: data}, false},
		"own Secret":          {&corev1.Secret{ObjectMeta: metadata("a", true)}, true},
		"foreign ConfigMap":   {&corev1.ConfigMap{ObjectMeta: metadata("a", false), Data: data}, false},
		"own ConfigMap":       {&corev1.ConfigMap{ObjectMeta: metadata("a", true)}, true},
		"foreign Service":     {&corev1.Service{ObjectMeta: metadata("a", false)}, false},
		"own Service":         {&corev1.Service{ObjectMeta: metadata("a", true)}, true},
		"foreign pod":         {&corev1.Pod{ObjectMeta: metadata("pulsar-0", false)}, false},
		"a broker's pod":      {&corev1.Pod{ObjectMeta: metadata("kaas-0", false)}, true},
		"the Secret of teams": {&metav1.PartialObjectMetadata{ObjectMeta: metadata("a", true)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			reduced, err := objectcache.Options("ns", "kaas").DefaultTransform(c.object)
			must.Succeed(t, err)
			text, err := json.Marshal(reduced)
			must.Succeed(t, err)
			if strings.Contains(string(text), payload) != c.kept || !strings.Contains(string(text), `"`+c.object.GetName()+`"`) {
				t.Errorf("the cache has %s", text)
			}
		})
	}
}

// The API server of this test cannot stream a list, and ignores the limit for version 0.
func TestListsAreReducedPageByPage(t *testing.T) {
	const total = 2*objectcache.PageSize + 1
	source := &cache.ListWatch{
		ListWithContextFunc: func(_ context.Context, o metav1.ListOptions) (runtime.Object, error) {
			if o.ResourceVersion == "0" || o.Limit != objectcache.PageSize {
				t.Errorf("a list asks for too much: %+v", o)
				o.Limit = total
			}
			first, _ := strconv.Atoi(o.Continue)
			end := min(first+int(o.Limit), total)
			page := &corev1.SecretList{ListMeta: metav1.ListMeta{ResourceVersion: "7"}}
			for i := first; i < end; i++ {
				page.Items = append(page.Items, corev1.Secret{ObjectMeta: metadata(fmt.Sprint("s", i), i == 0)})
			}
			if end < total {
				page.Continue = strconv.Itoa(end)
			}
			return page, nil
		},
		WatchFuncWithContext: func(_ context.Context, o metav1.ListOptions) (watch.Interface, error) {
			if o.SendInitialEvents != nil {
				return nil, errors.New("sendInitialEvents is forbidden")
			}
			return watch.NewFake(), nil
		},
	}
	// The informer gets no transform, so the objects are stored as the list has returned them.
	informer := objectcache.Options("ns", "kaas").NewInformer(source, &corev1.Secret{}, 0, nil)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		informer.RunWithContext(t.Context())
	}()
	t.Cleanup(func() { <-ended })
	cache.WaitForCacheSync(t.Context().Done(), informer.HasSynced)

	stored, err := json.Marshal(informer.GetStore().List())
	must.Succeed(t, err)
	if count, whole := len(informer.GetStore().List()), strings.Count(string(stored), payload); count != total || whole != 1 {
		t.Errorf("the cache has %d Secrets, %d of them whole; want %d and 1", count, whole, total)
	}
}

func TestForeignSecretIsReadOnceForEachVersion(t *testing.T) {
	api := operatortest.New(t).Admin
	transform := objectcache.Options("ns", "kaas").DefaultTransform
	cached := interceptor.NewClient(api, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			if err := c.Get(ctx, key, o); err != nil {
				return err
			}
			reduced, err := transform(o)
			*o.(*corev1.Secret) = *reduced.(*corev1.Secret)
			return err
		},
	})
	requests := 0
	uncached := interceptor.NewClient(api, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			requests++
			return c.Get(ctx, key, o)
		},
	})
	c := objectcache.WithSecrets(cached, uncached)
	expect := func(name, want string, wantRequests int) {
		t.Helper()
		secret := &corev1.Secret{}
		must.Succeed(t, client.IgnoreNotFound(c.Get(t.Context(), client.ObjectKey{Namespace: "ns", Name: name}, secret)))
		if got := string(secret.Data["password"]); got != want || requests != wantRequests {
			t.Errorf("%s has %q after %d requests, want %q after %d", name, got, requests, want, wantRequests)
		}
		clear(secret.Data) // a reconciler may change what it gets
	}
	foreign := &corev1.Secret{ObjectMeta: metadata("foreign", false), Data: map[string][]byte{"password": []byte("one")}}
	must.Succeed(t, api.Create(t.Context(), foreign))
	must.Succeed(t, api.Create(t.Context(), &corev1.Secret{ObjectMeta: metadata("own", true), Data: foreign.Data}))
	expect("own", "one", 0)
	expect("foreign", "one", 1)
	expect("foreign", "one", 1)
	foreign.Data["password"] = []byte("two")
	must.Succeed(t, api.Update(t.Context(), foreign))
	expect("foreign", "two", 2)
	must.Succeed(t, api.Delete(t.Context(), foreign))
	expect("foreign", "", 2)
}
