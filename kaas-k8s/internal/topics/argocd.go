package topics

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	argoTrackingID     = "argocd.argoproj.io/tracking-id"
	argoInstallationID = "argocd.argoproj.io/installation-id"
	argoCompareOptions = "argocd.argoproj.io/compare-options"
	argoSyncOptions    = "argocd.argoproj.io/sync-options"
)

// ArgoCD makes the resources of topics that clients made show in an Argo CD application, without
// being pruned from it.
type ArgoCD struct {
	Application string
	// CompareOptions and SyncOptions are the values of Argo CD's annotations; empty leaves one out.
	CompareOptions string // usually IgnoreExtraneous
	SyncOptions    string // usually Prune=false,Delete=false; Delete=false alone implies Prune=false
	// TrackingLabel is the key of the label by which Argo CD tracks resources; empty: it uses none.
	TrackingLabel string
	// InstallationID is Argo CD's. With one, it ignores the resources that lack it.
	InstallationID string
}

// metadata returns the labels and annotations that a resource should have. It only adds to those of
// a resource that kaas has written, and that Argo CD has not applied from git since. The receiver
// may be nil.
func (a *ArgoCD) metadata(o *v1alpha1.KafkaTopic) (labels, annotations map[string]string) {
	byArgo := func(m metav1.ManagedFieldsEntry) bool { return strings.HasPrefix(m.Manager, "argocd") }
	if !resources.IsWritten(o) || slices.ContainsFunc(o.ManagedFields, byArgo) {
		return o.Labels, o.Annotations
	}
	labels, all := map[string]string{}, map[string]string{}
	if a != nil && !isAuthored(o) {
		all[argoTrackingID] = fmt.Sprintf("%s:%s/%s:%s/%s", a.Application, v1alpha1.Group, v1alpha1.KindKafkaTopic, o.Namespace, o.Name)
		all[argoCompareOptions], all[argoSyncOptions] = a.CompareOptions, a.SyncOptions
		all[argoInstallationID] = a.InstallationID
		maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
		if a.TrackingLabel != "" {
			labels[a.TrackingLabel] = a.Application
		}
	}
	maps.Copy(labels, o.Labels)
	maps.Copy(all, o.Annotations)
	// Delete=false only covers the deletion of the application. A sync would still prune the topic.
	if options := all[argoSyncOptions]; strings.Contains(options, "Delete=false") && !strings.Contains(options, "Prune=") {
		all[argoSyncOptions] = "Prune=false," + options
	}
	return labels, all
}

// annotate adds Argo CD's label and annotations, and the served topic id, to those resources of a
// topic that lack them.
func (r *reconciler) annotate(ctx context.Context, s *situation) error {
	for i, o := range s.resources {
		labels, annotations := r.options.ArgoCD.metadata(o)
		if s.live != nil && followed(s.live) == o.UID && len(s.lost) == 0 {
			annotations = withServed(annotations, o, s)
		}
		if maps.Equal(labels, o.Labels) && maps.Equal(annotations, o.Annotations) {
			continue
		}
		changed := o.DeepCopy()
		changed.Labels, changed.Annotations = labels, annotations
		if err := r.patch(ctx, o, changed); err != nil {
			return fmt.Errorf("annotate for Argo CD: %w", err)
		}
		s.resources[i] = changed
	}
	return nil
}
