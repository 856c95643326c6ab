package apiserver

import (
	"context"
	"errors"
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/yaml"
)

// Client writes manifests without kubectl, which spends most of its time on the server's schemas.
// The server refuses unknown fields, as it does for kubectl. A warning counts as an error.
type Client struct{ api client.Client }

// Client returns a client for the cluster's administrator.
func (s *Server) Client(t testing.TB) Client {
	t.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", s.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	log.SetLogger(log.Log.WithSink(log.NullLogSink{})) // without one, the client prints a stack trace
	config.QPS, config.WarningHandlerWithContext = -1, warningHandler{}
	api, err := client.New(config, client.Options{FieldOwner: "test"})
	if err != nil {
		t.Fatal(err)
	}
	return Client{client.WithFieldValidation(api, metav1.FieldValidationStrict)}
}

// Put creates the object of a manifest, or replaces it. Its namespace defaults to "default".
func (c Client) Put(ctx context.Context, manifest string) error {
	return send(ctx, manifest, func(ctx context.Context, o *unstructured.Unstructured) error {
		present := o.DeepCopy()
		if err := c.api.Get(ctx, client.ObjectKeyFromObject(o), present); apierrors.IsNotFound(err) {
			return c.api.Create(ctx, o)
		}
		o.SetResourceVersion(present.GetResourceVersion())
		return c.api.Update(ctx, o)
	})
}

// DryRun is a server-side apply that stores nothing.
func (c Client) DryRun(ctx context.Context, manifest string) error {
	return send(ctx, manifest, func(ctx context.Context, o *unstructured.Unstructured) error {
		return c.api.Apply(ctx, client.ApplyConfigurationFromUnstructured(o), client.DryRunAll)
	})
}

func send(ctx context.Context, manifest string, write func(context.Context, *unstructured.Unstructured) error) error {
	o := &unstructured.Unstructured{}
	text, err := yaml.YAMLToJSONStrict([]byte(manifest))
	if err == nil {
		err = o.UnmarshalJSON(text)
	}
	if err != nil {
		return fmt.Errorf("read the manifest: %w", err)
	}
	if o.GetNamespace() == "" {
		o.SetNamespace(metav1.NamespaceDefault) // ignored for cluster-wide kinds
	}
	var warnings error
	err = write(context.WithValue(ctx, warningHandler{}, &warnings), o)
	return errors.Join(err, warnings)
}

// warningHandler adds warnings to the error that a context has under its key.
type warningHandler struct{}

func (warningHandler) HandleWarningHeaderWithContext(ctx context.Context, _ int, _, text string) {
	if all, ok := ctx.Value(warningHandler{}).(*error); ok {
		*all = errors.Join(*all, errors.New("warning: "+text))
	}
}
