package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

// maxBrokers is the limit of spec.replicas. It also bounds the Services after a mistyped scale.
const maxBrokers = 1000

// readScale reads the brokers' pods and StatefulSet. With rbac.create=false, the Role may not
// cover the StatefulSet, and then the spec and the pods decide.
func (p *pass) readScale(ctx context.Context) error {
	pods := &corev1.PodList{}
	if err := p.Client.List(ctx, pods, client.InNamespace(p.cluster.Namespace), client.MatchingLabels(p.cluster.Spec.PodSelector)); err != nil {
		return fmt.Errorf("list the brokers' pods: %w", err)
	}
	p.pods = pods.Items
	slices.SortFunc(p.pods, func(a, b corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	p.set = &appsv1.StatefulSet{}
	if err := p.uncached.Get(ctx, p.key(p.cluster.Name), p.set); client.IgnoreNotFound(err) != nil && !apierrors.IsForbidden(err) {
		return fmt.Errorf("read the brokers' StatefulSet: %w", err)
	}
	return nil
}

// isStopped reports whether the chart or `kubectl scale` has set zero brokers.
func (p *pass) isStopped() bool {
	return p.cluster.Spec.Replicas == 0 || ptr.Deref(p.set.Spec.Replicas, 1) == 0
}

// wantedBrokers follows `kubectl scale` and autoscalers, which change only the StatefulSet.
func (p *pass) wantedBrokers() int32 {
	if p.isStopped() || p.set.Spec.Replicas == nil {
		return p.cluster.Spec.Replicas
	}
	return min(*p.set.Spec.Replicas, maxBrokers)
}

// exposedBrokers returns the sorted ids of the brokers that get Services, routes and addresses: the
// wanted ones, and those whose pods are still draining. A stopped cluster keeps those that it had,
// because a new load balancer would have another address.
func (p *pass) exposedBrokers() []int32 {
	ids, count := sets.New[int32](), p.wantedBrokers()
	if p.isStopped() {
		for _, listener := range p.cluster.Status.Listeners {
			for _, broker := range listener.Brokers {
				count = max(count, broker.Broker+1)
			}
		}
	}
	for id := range count {
		ids.Insert(id)
	}
	for i := range p.pods {
		if id, ok := brokerOf(p.cluster, p.pods[i].Name); ok && id < maxBrokers {
			ids.Insert(id)
		}
	}
	return sets.List(ids)
}

// releaseReplicas removes the ownership of spec.replicas that `kubectl scale` and autoscalers leave
// behind. With it, Helm 4's server-side apply would refuse each upgrade, repair or rollback that sets
// another number. The number itself stays.
func (p *pass) releaseReplicas(ctx context.Context) {
	released := p.set.DeepCopy()
	released.ManagedFields = slices.DeleteFunc(released.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Subresource == "scale"
	})
	if len(released.ManagedFields) == len(p.set.ManagedFields) {
		return
	}
	// Clients are served without this step, so its failure is no reason for Ready to be False.
	switch err := p.Client.Patch(ctx, released, client.MergeFromWithOptions(p.set, client.MergeFromWithOptimisticLock{})); {
	case apierrors.IsConflict(err):
		p.stale = true
	case err != nil && !apierrors.IsForbidden(err): // a custom Role may withhold this permission
		log.FromContext(ctx).Error(err, "cannot release the StatefulSet's replicas, so Helm 4 needs --force-conflicts to change them")
	}
}
