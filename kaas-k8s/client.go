package k8s

import (
	"context"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	"github.com/rs/zerolog"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"
	clientlog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

const callTimeout = 10 * time.Second

// unlimited turns client-go's limit of 5 calls a second off, which is too low for writing a
// thousand resources. Each duty bounds its own calls.
const unlimited = -1

// connect returns a client for the API server of this pod's cluster. It sends no request.
func connect(log zerolog.Logger, calls *apiCalls) (client.WithWatch, error) {
	takeLogs(log)
	config, err := rest.InClusterConfig()
	if err != nil {
		return nil, fmt.Errorf("find the API server: %w", err)
	}
	config.QPS, config.UserAgent = unlimited, "kaas"
	config.Wrap(calls.wrap)
	return newClient(config)
}

func newClient(config *rest.Config) (client.WithWatch, error) {
	options, err := clientOptions()
	if err != nil {
		return nil, err
	}
	watching, err := client.NewWithWatch(config, options)
	if err != nil {
		return nil, fmt.Errorf("make a client for Kubernetes: %w", err)
	}
	config = rest.CopyConfig(config)
	config.Timeout = callTimeout
	calling, err := client.New(config, options)
	if err != nil {
		return nil, fmt.Errorf("make a client for Kubernetes: %w", err)
	}
	return timeoutClient{calling, watching}, nil
}

// timeoutClient bounds all calls but Watch, which lasts as long as its caller likes.
type timeoutClient struct {
	client.Client
	watching client.WithWatch
}

func (c timeoutClient) Watch(ctx context.Context, list client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
	return c.watching.Watch(ctx, list, options...)
}

// clientOptions name the resources that brokers work with. A client that knows them has no need to
// ask the API server for its list, which would fail while that is unavailable.
func clientOptions() (client.Options, error) {
	scheme := runtime.NewScheme()
	builder := runtime.NewSchemeBuilder(
		corev1.AddToScheme, appsv1.AddToScheme, coordinationv1.AddToScheme, discoveryv1.AddToScheme, v1alpha1.AddToScheme,
	)
	if err := builder.AddToScheme(scheme); err != nil {
		return client.Options{}, fmt.Errorf("name the resources of Kubernetes: %w", err)
	}
	mapper := meta.NewDefaultRESTMapper(nil)
	for _, kind := range []schema.GroupVersionKind{
		corev1.SchemeGroupVersion.WithKind("Pod"),
		corev1.SchemeGroupVersion.WithKind("Event"),
		corev1.SchemeGroupVersion.WithKind("Secret"),
		appsv1.SchemeGroupVersion.WithKind("StatefulSet"),
		coordinationv1.SchemeGroupVersion.WithKind("Lease"),
		discoveryv1.SchemeGroupVersion.WithKind("EndpointSlice"),
		v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaTopic),
		v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaUser),
		v1alpha1.GroupVersion().WithKind(v1alpha1.KindKafkaMirror),
		v1alpha1.GroupVersion().WithKind("KafkaCluster"),
	} {
		mapper.Add(kind, meta.RESTScopeNamespace)
	}
	mapper.Add(corev1.SchemeGroupVersion.WithKind("Node"), meta.RESTScopeRoot)
	return client.Options{Scheme: scheme, Mapper: mapper, FieldOwner: "kaas"}, nil
}

// takeLogs brings what Kubernetes' libraries log into the broker's log. They have one logger for
// the whole process.
func takeLogs(log zerolog.Logger) {
	logger := logr.FromSlogHandler(zerolog.NewSlogHandler(log))
	klog.SetLogger(logger)
	clientlog.SetLogger(logger)
}
