package topics_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/topics"
)

func TestTopicsOfClientsAreNotPruned(t *testing.T) {
	const syncOptions, both = "argocd.argoproj.io/sync-options", "Prune=false,Delete=false"
	for name, test := range map[string]struct {
		argo           *topics.ArgoCD
		manager        string
		existing, want string
	}{
		"no annotation yet":          {argo: &topics.ArgoCD{Application: "a", SyncOptions: both}, want: both},
		"values of an older chart":   {argo: &topics.ArgoCD{Application: "a", SyncOptions: "Delete=false"}, want: both},
		"written by an older broker": {argo: &topics.ArgoCD{Application: "a", SyncOptions: both}, existing: "Delete=false", want: both},
		"the value is off by now":    {existing: "Delete=false", want: both},
		"somebody's own choice":      {existing: "Delete=false,Prune=confirm", want: "Delete=false,Prune=confirm"},
		"in git by now":              {manager: "argocd-controller", existing: "Delete=false", want: "Delete=false"},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, newAPIServer(), topics.Options{ArgoCD: test.argo}, func(c *cluster) {
				c.create("orders", 1, nil)
				c.apply("in-git", v1alpha1.KafkaTopicSpec{})
				c.settle()
				c.api.Edit("orders", func(o *v1alpha1.KafkaTopic) {
					o.Annotations, o.ManagedFields = map[string]string{}, []metav1.ManagedFieldsEntry{{Manager: test.manager}}
					if test.existing != "" {
						o.Annotations[syncOptions] = test.existing
					}
				})
				c.settle()
				if got := c.api.Find("orders").Annotations[syncOptions]; got != test.want {
					c.t.Errorf("%q, want %q", got, test.want)
				}
				if got := c.api.Find("in-git").Annotations; len(got) != 1 || got["served.kaas.rs/"+c.topic("in-git").ID.String()] == "" {
					c.t.Errorf("a resource from git has %v", got)
				}
			})
		})
	}
}

func TestArgoCDTracksByLabelAndInstallation(t *testing.T) {
	const label, installation = "app.kubernetes.io/instance", "argocd.argoproj.io/installation-id"
	argo := &topics.ArgoCD{Application: "shop", TrackingLabel: label, InstallationID: "eu"}
	inCluster(t, newAPIServer(), topics.Options{ArgoCD: argo}, func(c *cluster) {
		c.create("new", 1, nil)
		c.create("older", 1, nil)
		c.apply("in-git", v1alpha1.KafkaTopicSpec{})
		c.settle()
		c.api.Edit("older", func(o *v1alpha1.KafkaTopic) { delete(o.Labels, label) })
		c.settle()
		for name, want := range map[string]string{"new": "shop eu", "older": "shop eu", "in-git": " "} {
			if o := c.api.Find(name); o.Labels[label]+" "+o.Annotations[installation] != want {
				c.t.Errorf("%s has %v and %v", name, o.Labels, o.Annotations)
			}
		}
	})
}
