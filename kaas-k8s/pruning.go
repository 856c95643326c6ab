package k8s

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const lostFieldsInterval = 5 * time.Second

// reportLostFields lists the resources whose CRD was replaced with an older one.
func (p *Pod) reportLostFields(ctx context.Context, _ declare.Term) {
	const source = "pruning"
	defer p.setProblems(source, nil)
	for resources.Sleep(ctx, lostFieldsInterval) {
		var problems []declare.Problem
		if message := p.pruning.Problem(); message != "" {
			problems = []declare.Problem{{Kind: declare.FieldsLost, Message: message}}
		}
		p.setProblems(source, problems)
	}
}

// readStored reads a resource with the one verb that the chart's Role has for its kind.
func (p *Pod) readStored(ctx context.Context, kind, namespace, name string) (*unstructured.Unstructured, error) {
	if kind == "KafkaCluster" {
		o := &unstructured.Unstructured{}
		o.SetGroupVersionKind(v1alpha1.GroupVersion().WithKind(kind))
		return o, p.api.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, o)
	}
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(v1alpha1.GroupVersion().WithKind(kind + "List"))
	if err := p.api.List(ctx, list, client.InNamespace(namespace), client.MatchingFields{"metadata.name": name}); err != nil {
		return nil, err
	}
	if len(list.Items) == 0 {
		return nil, pruning.ErrChanged
	}
	return &list.Items[0], nil
}
