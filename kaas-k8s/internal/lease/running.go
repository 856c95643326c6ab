package lease

import (
	"context"
	"fmt"
	"strings"

	coordinationv1 "k8s.io/api/coordination/v1"
)

// RefuseRunning returns an error if a pod of Options.StatefulSet renews the Lease, and nil if the
// Lease shows no such pod, or is abandoned. A broker that finds no cluster on its volume calls it
// before it creates one: a running cluster means that this pod sees another directory than the others.
//
// It waits while the API server does not answer, until ctx ends. It ignores Options.ClusterID.
func RefuseRunning(ctx context.Context, o Options) error {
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
			return nil
		}
		if !waitInterval(ctx) {
			return context.Cause(ctx)
		}
	}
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
