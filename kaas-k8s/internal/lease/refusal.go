package lease

import (
	"context"
	"strings"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// refusedPrefix and the name of a StatefulSet are an annotation of the Lease.
const refusedPrefix = "refused.kaas.rs/"

func (l *Lease) isRefused(lease *coordinationv1.Lease) bool {
	return metav1.HasAnnotation(lease.ObjectMeta, refusedPrefix+l.options.StatefulSet)
}

// storeRefusal marks this release once it has seen another one renew the Lease. Otherwise it would
// take the namespace during that one's next restart. The next read repeats a failed write.
func (l *Lease) storeRefusal(ctx context.Context, lease *coordinationv1.Lease, seen *sight) {
	renewed := seen.renewed != nil && !seen.renewed.Equal(lease.Spec.RenewTime)
	seen.renewed = lease.Spec.RenewTime
	if !renewed || l.options.StatefulSet == "" || l.isRefused(lease) || lease.Spec.HolderIdentity == nil {
		return
	}
	if strings.TrimRight(*lease.Spec.HolderIdentity, "0123456789_") == l.options.StatefulSet+"-" {
		return // this release is changing its volume
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	metav1.SetMetaDataAnnotation(&lease.ObjectMeta, refusedPrefix+l.options.StatefulSet, "true")
	_ = l.options.Client.Update(ctx, lease)
}
