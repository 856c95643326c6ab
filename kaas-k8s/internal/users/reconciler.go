package users

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/teams"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/resources"
)

const (
	// refusedBackoff is the delay before a refused resource is retried: the cause may be outside of
	// it.
	refusedBackoff = time.Minute
	// loggedAttempt is the attempt whose failure is logged: earlier failures are mostly conflicts
	// between concurrent changes.
	loggedAttempt = 5
)

// reconciler is a Controller's work for one namespace in one term.
type reconciler struct {
	options Options
	team    *teams.Team // nil in the brokers' namespace
	term    *scope
	view    *view
	queue   workqueue.TypedRateLimitingInterface[string] // names of resources
	source  *resources.Source
	// home is the brokers' namespace, where deletions are checked: the end of a team's namespace
	// revokes its users, and only that of the CRD spares them.
	home *resources.Source

	credentials *credentials
	failures    sync.Map // name of a resource to the error of its last attempt
}

// declaredUIDs returns the UIDs of the resources that the cluster follows, by name.
func (r *reconciler) declaredUIDs() map[string]string {
	uids := map[string]string{}
	for _, name := range r.term.DeclaredUsers() {
		if d, known := r.term.DeclaredUser(name); known {
			uids[name] = d.UID
		}
	}
	return uids
}

// checkDeletions finds out which deletions are intentional.
func (r *reconciler) checkDeletions(ctx context.Context) {
	resources.CheckDeletions(ctx, r.home, r.view.reported, r.view.unchecked, r.view.recordVerdict, "ACLs and quotas stay")
}

func (r *reconciler) work(ctx context.Context) {
	for {
		name, over := r.queue.Get()
		if over {
			return
		}
		err := r.reconcile(ctx, name)
		switch {
		case err == nil:
			r.queue.Forget(name)
			r.failures.Delete(name)
		case errors.Is(err, resources.ErrPaused):
			r.queue.AddAfter(name, r.source.Pause())
		default:
			r.failures.Store(name, err)
			r.queue.AddRateLimited(name)
			if ctx.Err() == nil && r.queue.NumRequeues(name) == loggedAttempt {
				r.options.Logger.Warn().Err(err).Str("resource", name).Msg("a KafkaUser is not applied yet; retrying")
			}
		}
		r.queue.Done(name)
	}
}

// reconcile brings one user in line with its resource. Any change that it makes in the view queues
// the resource again.
func (r *reconciler) reconcile(ctx context.Context, name string) error {
	switch o, gone, _ := r.view.find(name); {
	case o != nil && !r.term.owns(name):
		return r.declare(ctx, o) // it only refuses, also a paused resource
	case o != nil && v1alpha1.IsPaused(o):
		return r.pause(ctx, o)
	case o != nil:
		return r.declareComplete(ctx, o)
	case gone.verdict == revoked:
		return r.undeclare(ctx, name)
	case gone.verdict == lost:
		return r.writeBack(ctx, name)
	}
	return nil
}

// undeclare revokes the access that a resource gave, if any.
func (r *reconciler) undeclare(ctx context.Context, name string) error {
	former, known := r.term.DeclaredUser(name)
	if !known {
		return nil
	}
	if err := r.revokeCertificate(ctx, name, nil); err != nil {
		return err
	}
	if err := r.term.UndeclareUser(ctx, name); err != nil {
		return err
	}
	r.source.Tell(ctx, r.named(former), corev1.EventTypeNormal, reasonRevoked, "the password, ACLs and quotas of this KafkaUser are revoked")
	return nil
}

// writeBack recreates a resource that was deleted with its kind.
func (r *reconciler) writeBack(ctx context.Context, name string) error {
	former, known := r.term.DeclaredUser(name)
	if !known {
		return nil
	}
	o := r.named(former)
	o.UID = ""
	if err := json.Unmarshal(former.Spec, &o.Spec); err != nil {
		return fmt.Errorf("read the former spec: %w", err)
	}
	if r.team != nil {
		o.Spec.Quotas = nil // they are the team's
	}
	resources.Label(o, r.options.Cluster)
	if err := r.source.Create(ctx, o); err != nil {
		return fmt.Errorf("write the KafkaUser again: %w", err)
	}
	r.source.Tell(ctx, o, corev1.EventTypeWarning, reasonWrittenBack, "the KafkaUser was deleted together with its CRD: "+
		"its ACLs and quotas stay, and it is there again. To revoke them, delete this KafkaUser")
	return r.view.Update(o)
}

func (r *reconciler) named(d declare.DeclaredUser) *v1alpha1.KafkaUser {
	return &v1alpha1.KafkaUser{ObjectMeta: metav1.ObjectMeta{Name: d.Name, Namespace: r.options.Namespace, UID: types.UID(d.UID)}}
}
