package mirrors

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-k8s/api/pruning"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/event"
)

const (
	sourceKey = "client.properties"
	// retryBackoff spares the source a failing authentication at every poll.
	retryBackoff = 15 * time.Second
	// refreshInterval limits the writes of a status in which only numbers and messages change.
	refreshInterval = 30 * time.Second
)

var errSecret = errors.New("cannot use spec.sourceSecret")

// reconciler applies one KafkaMirror. The goroutine that has set busy owns its fields.
type reconciler struct {
	options Options
	term    Term
	busy    atomic.Bool

	declared   declare.DeclaredMirror
	declareErr error
	retryAt    time.Time
	refreshAt  time.Time
	failing    bool
}

func (r *reconciler) reconcile(ctx context.Context, o *v1alpha1.KafkaMirror) {
	var err error
	switch {
	case !o.DeletionTimestamp.IsZero():
		if err = r.term.UndeclareMirror(ctx, o.Name); err == nil {
			r.emit(ctx, o, corev1.EventTypeNormal, reasonDeleted,
				"the mirror is paused and its topics stay; apply the KafkaMirror again to resume it, or see kaas mirror delete")
		}
	case v1alpha1.IsPaused(o):
		err = r.writeStatus(ctx, o, nil)
	default:
		var lost pruning.Fields
		if lost, err = r.options.Pruning.Check(ctx, o); err == nil && len(lost) == 0 {
			err = r.writeStatus(ctx, o, r.apply(ctx, o))
		}
	}
	failing := err != nil && !apierrors.IsConflict(err) && ctx.Err() == nil
	if failing && !r.failing {
		r.options.Logger.Warn().Err(err).Str("resource", o.Name).Msg("cannot reconcile a KafkaMirror; retrying")
	}
	r.failing = failing
}

// apply declares the mirror. One that is declared already keeps its stored client properties if the
// Secret cannot be read: a failover must not depend on the Secret of a lost source.
func (r *reconciler) apply(ctx context.Context, o *v1alpha1.KafkaMirror) error {
	source, unreadable := r.readSource(ctx, o.Spec.SourceSecret)
	if unreadable != nil && !slices.Contains(r.term.DeclaredMirrors(), o.Name) {
		return unreadable
	}
	d := declare.DeclaredMirror{
		Name: o.Name, Source: source, Topics: o.Spec.Topics, ExcludeTopics: o.Spec.ExcludeTopics, Groups: o.Spec.Groups,
		MaxBytesPerSecond: o.Spec.MaxBytesPerSecond, Paused: o.Spec.Paused, FollowACLs: o.Spec.FollowACLs,
	}
	if p := o.Spec.Promote; p != nil {
		d.Promote, d.Force = p.Topics, p.Force
		d.PromoteExcludeTopics, d.PromoteExcludeGroups = p.ExcludeTopics, p.ExcludeGroups
	}
	if r.declareErr == nil || !reflect.DeepEqual(d, r.declared) || time.Now().After(r.retryAt) {
		r.declared, r.declareErr = d, r.term.DeclareMirror(ctx, d)
		r.retryAt = time.Now().Add(retryBackoff)
	}
	if unreadable != nil && r.declareErr == nil {
		return fmt.Errorf("%w. The mirror keeps its stored client properties, and the other fields are applied", unreadable)
	}
	return errors.Join(r.declareErr, unreadable)
}

func (r *reconciler) readSource(ctx context.Context, name string) ([]byte, error) {
	if !slices.Contains(r.options.Secrets, name) {
		return nil, fmt.Errorf("%w: add %q to mirrors.secrets in the chart", errSecret, name)
	}
	var secret corev1.Secret
	if err := r.options.Client.Get(ctx, client.ObjectKey{Namespace: r.options.Namespace, Name: name}, &secret); err != nil {
		return nil, fmt.Errorf("%w: %w", errSecret, err)
	}
	if len(secret.Data[sourceKey]) == 0 {
		return nil, fmt.Errorf("%w: put the client properties for the source into its key %s", errSecret, sourceKey)
	}
	return secret.Data[sourceKey], nil
}

// writeStatus updates the status, and emits an event for each condition that has a new reason.
func (r *reconciler) writeStatus(ctx context.Context, o *v1alpha1.KafkaMirror, applyErr error) error {
	mirror, _ := r.term.MirrorStatus(o.Name)
	changed := o.DeepCopy()
	setStatus(changed, mirror, applyErr)
	transitions := slices.DeleteFunc(slices.Clone(changed.Status.Conditions), func(c metav1.Condition) bool {
		before := meta.FindStatusCondition(o.Status.Conditions, c.Type)
		return before != nil && before.Reason == c.Reason
	})
	urgent := len(transitions) > 0 || o.Status.ObservedGeneration != o.Generation
	if reflect.DeepEqual(o.Status, changed.Status) || !urgent && time.Now().Before(r.refreshAt) {
		return nil
	}
	patch := client.MergeFromWithOptions(o, client.MergeFromWithOptimisticLock{})
	if err := r.options.Client.Status().Patch(ctx, changed, patch); err != nil {
		return fmt.Errorf("write status: %w", err)
	}
	r.refreshAt = time.Now().Add(refreshInterval)
	for _, c := range transitions {
		severity := corev1.EventTypeNormal
		if c.Type == conditionWarning || c.Type == v1alpha1.ConditionReady && c.Status == metav1.ConditionFalse {
			severity = corev1.EventTypeWarning
		}
		r.emit(ctx, o, severity, c.Reason, c.Message)
	}
	return nil
}

func (r *reconciler) emit(ctx context.Context, o *v1alpha1.KafkaMirror, severity, reason, message string) {
	if err := event.Write(ctx, r.options.Client, v1alpha1.KindKafkaMirror, o, severity, reason, message); err != nil {
		r.options.Logger.Debug().Err(err).Msg("cannot write an event")
	}
}
