package lease

import (
	"context"
	"errors"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// display is the Lease of one term of a controller.
type display struct {
	*Lease
	holder string
	epoch  int32
	seen   *sight
	last   *coordinationv1.Lease // as the API server has answered; nil: it has to be read
}

// show renews the Lease until ctx ends or another cluster has it.
func (l *Lease) show(ctx context.Context, holder string, epoch int32, seen *sight) {
	d := &display{Lease: l, holder: holder, epoch: epoch, seen: seen}
	for {
		err := d.renew(ctx)
		if errors.Is(err, ErrTaken) {
			l.refuse(err)
			return
		}
		if ctx.Err() == nil {
			l.tell(err)
		}
		if !waitInterval(ctx) {
			return
		}
	}
}

// attempts is how often a renewal begins anew when another client has written in between.
const attempts = 3

func (d *display) renew(ctx context.Context) error {
	var err error
	for range attempts {
		if err = d.write(ctx); !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err) {
			break
		}
	}
	return err
}

// write writes over what was read, and nothing else: the resourceVersion makes the API server
// refuse it when another client has written since.
func (d *display) write(ctx context.Context) error {
	next := d.last
	d.last = nil // after a failure the stored Lease is unknown
	if next == nil {
		read, err := d.read(ctx)
		if err != nil {
			return err
		}
		if err := d.judge(read, d.seen); err != nil {
			return err
		}
		if d.isLater(read) {
			return nil
		}
		next = read
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var err error
	if next == nil {
		next = &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: d.options.Namespace, Name: Name}}
		d.fill(next)
		err = d.options.Client.Create(ctx, next)
	} else {
		d.fill(next)
		err = d.options.Client.Update(ctx, next)
	}
	if err == nil {
		d.last = next
	}
	return err
}

// isLater reports whether the Lease shows a later controller of this cluster, which is alive for
// all that is known: then this one has been replaced and is about to notice.
func (d *display) isLater(lease *coordinationv1.Lease) bool {
	return lease != nil && lease.Annotations[ClusterIDAnnotation] == d.options.ClusterID &&
		lease.Spec.LeaseTransitions != nil && *lease.Spec.LeaseTransitions > d.epoch && !d.seen.isAbandoned(lease)
}

// fill writes this term into a Lease.
func (d *display) fill(lease *coordinationv1.Lease) {
	now := metav1.NewMicroTime(time.Now())
	if lease.Spec.HolderIdentity == nil || *lease.Spec.HolderIdentity != d.holder {
		lease.Spec.AcquireTime = &now
	}
	if lease.Annotations == nil {
		lease.Annotations = map[string]string{}
	}
	lease.Annotations[ClusterIDAnnotation] = d.options.ClusterID
	seconds := int32(renewals * renewal / time.Second)
	lease.Spec.HolderIdentity, lease.Spec.LeaseTransitions = &d.holder, &d.epoch
	lease.Spec.LeaseDurationSeconds, lease.Spec.RenewTime = &seconds, &now
}
