package lease

import (
	"context"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/types"
)

// RefuseSecondCluster returns an error if the Lease shows that Options.StatefulSet has a cluster, running
// or stopped. A broker that finds none on its volume calls it before it creates one: this pod then sees
// another directory than that cluster's. The abandoned Lease of an earlier installation does not count.
//
// It waits while the API server does not answer, until ctx ends. It ignores Options.ClusterID.
func RefuseSecondCluster(ctx context.Context, o Options) error {
	l := &Lease{options: o}
	seen := &sight{}
	for {
		lease, err := l.read(ctx)
		switch {
		case err != nil:
			o.Logger.Warn().Err(err).Str("lease", Name).Msg("the volume has no cluster, and none is created until the Lease shows that none runs")
		case !isHeldBySet(lease, o.StatefulSet):
			return nil
		case seen.version != "" && seen.version != lease.ResourceVersion:
			return fmt.Errorf("cluster %s runs in this StatefulSet, and its active controller is %s. Mount its volume on this pod's node",
				lease.Annotations[ClusterIDAnnotation], *lease.Spec.HolderIdentity)
		case seen.isAbandoned(lease):
			if l.predatesSet(ctx, lease) {
				return nil
			}
			return fmt.Errorf("cluster %s has run in this StatefulSet. Mount its volume on this pod's node. "+
				"Only for a new cluster, run: kubectl delete lease %s --namespace %s", lease.Annotations[ClusterIDAnnotation], Name, o.Namespace)
		}
		if !waitInterval(ctx) {
			return context.Cause(ctx)
		}
	}
}

// predatesSet reports whether the Lease's last term is known to have begun before the StatefulSet was created.
// The last renewal would not tell, because a pod can outlive its StatefulSet.
func (l *Lease) predatesSet(ctx context.Context, lease *coordinationv1.Lease) bool {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	set := &appsv1.StatefulSet{}
	err := l.options.Client.Get(ctx, types.NamespacedName{Namespace: l.options.Namespace, Name: l.options.StatefulSet}, set)
	return err == nil && lease.Spec.AcquireTime.BeforeTime(&set.CreationTimestamp)
}

// isHeldBySet relies on a holder that begins with its pod's name.
func isHeldBySet(lease *coordinationv1.Lease, set string) bool {
	if lease == nil || lease.Spec.HolderIdentity == nil {
		return false
	}
	pod, _, _ := strings.Cut(*lease.Spec.HolderIdentity, "_")
	ordinal, found := strings.CutPrefix(pod, set+"-")
	return found && !strings.Contains(ordinal, "-")
}
