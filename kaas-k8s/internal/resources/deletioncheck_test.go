package resources

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

func TestDeletionCheck(t *testing.T) {
	kind := schema.GroupResource{Group: v1alpha1.Group, Resource: "kafkatopics"}
	terminating := apierrors.NewForbidden(kind, "x", errors.New("unable to create new content in namespace kafka because it is being terminated"))
	terminating.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: corev1.NamespaceTerminatingCause}}
	for name, c := range map[string]struct {
		err  error
		want fate
	}{
		"created":               {nil, alive},
		"refused by a policy":   {apierrors.NewForbidden(kind, "x", errors.New("the label team is missing")), alive},
		"refused by the schema": {apierrors.NewInvalid(schema.GroupKind{}, "x", nil), alive},
		"kind terminating":      {apierrors.NewMethodNotSupported(kind, "create"), going},
		"kind terminating, 403": {apierrors.NewForbidden(kind, "x", errors.New("create not allowed while custom resource definition is terminating")), going},
		"kind gone":             {apierrors.NewGenericServerResponse(404, "post", kind, "", "", 0, true), going},
		"kind never known":      {&meta.NoKindMatchError{}, going},
		"namespace terminating": {terminating, going},
		"no right to ask":       {apierrors.NewForbidden(kind, "", errors.New(`User "kaas" cannot create resource "kafkatopics" in API group "kaas.rs"`)), unknown},
		"no answer":             {errors.New("connection refused"), unknown},
		"server in trouble":     {apierrors.NewInternalError(errors.New("etcd")), unknown},
		"too many requests":     {apierrors.NewTooManyRequestsError("later"), unknown},
	} {
		if got := fateBy(c.err); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
