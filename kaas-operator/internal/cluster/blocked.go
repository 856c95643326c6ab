package cluster

// The condition Blocked lists the objects of the release that Kubernetes cannot bring into their
// declared state, each with Kubernetes' own explanation. These rules hold for all of them:
//
//   - The state of an object decides whether it is listed. Events only explain it, because they
//     outlive their cause.
//   - What also happens in a healthy install or rollout is listed only once it is overdue. That follows
//     from the object's own times, so a new operator comes to the same result.
//   - A failed read only makes the message shorter. A Role of your own may allow fewer reads.

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kaas-rs/kaas/kaas-operator/internal/condition"
)

// Reasons of the condition Blocked. docs/kubernetes/operator.md explains each.
const (
	reasonPodNotCreated     = "PodNotCreated"
	reasonPodNotReady       = "PodNotReady"
	reasonVolumeNotExpanded = "VolumeNotExpanded"
	reasonJobFailed         = "JobFailed"
)

const (
	componentLabel = "app.kubernetes.io/component"
	// maxDiagnosed bounds the requests of one pass when many brokers are down.
	maxDiagnosed = 5
)

// diagnose finds out why brokers are missing or not ready, and reads the release's other workloads.
func (p *pass) diagnose(ctx context.Context) {
	for i := range p.pods {
		if !isReady(&p.pods[i]) && len(p.unready) < maxDiagnosed {
			p.unready = append(p.unready, p.diagnosePod(ctx, &p.pods[i]))
		}
	}
	if p.lacksPods() && p.set.Name != "" {
		p.notCreated = p.lastWarning(ctx, p.set)
	}

	release := labels.Set(maps.Clone(p.cluster.Spec.PodSelector))
	delete(release, componentLabel)
	p.jobsKnown = p.listIfAllowed(ctx, &p.jobs, client.MatchingLabels(release))
	if others, err := labels.NewRequirement(componentLabel, selection.NotEquals, []string{"broker"}); err == nil {
		p.listIfAllowed(ctx, &p.otherPods, client.MatchingLabelsSelector{Selector: release.AsSelector().Add(*others)})
	}
}

func (p *pass) lacksPods() bool {
	return !p.isStopped() && len(p.pods) < int(p.wantedBrokers())
}

// checkBlocked returns the condition Blocked if anything is overdue, and otherwise removes it from
// conditions.
func (p *pass) checkBlocked(ctx context.Context, conditions *[]metav1.Condition) []metav1.Condition {
	found := slices.Concat(p.blockedBrokers(), p.blockedJobs(ctx), p.blockedOperator(ctx), p.blockedExpansions(ctx))
	if len(found) == 0 {
		meta.RemoveStatusCondition(conditions, condition.Blocked)
		return nil
	}
	return []metav1.Condition{condition.True(condition.Blocked, found[0].reason, describeProblems(found))}
}

func (p *pass) blockedBrokers() (found []problem) {
	if p.notCreated != "" {
		found = append(found, problem{reasonPodNotCreated, p.notCreated})
	}
	for _, c := range p.unready {
		if c.isOverdue() {
			found = append(found, problem{reasonPodNotReady, c.text})
		}
	}
	if status := p.set.Status; len(found) > 0 && status.UpdateRevision != status.CurrentRevision {
		found[0].message = fmt.Sprintf("the rollout waits with %d of %d pods replaced: %s", status.UpdatedReplicas, p.wantedBrokers(), found[0].message)
	}
	return found
}

// blockedOperator reports on the operator's successor, which this one outlives if it cannot start.
func (p *pass) blockedOperator(ctx context.Context) (found []problem) {
	deployment := &appsv1.Deployment{}
	p.getIfAllowed(ctx, p.cluster.Name+"-operator", deployment)
	for _, c := range deployment.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
			found = append(found, problem{reasonPodNotCreated, oneLine(c.Message)})
		}
	}
	for i := range p.otherPods.Items {
		pod := &p.otherPods.Items[i]
		// An evicted pod stays after its Deployment has replaced it.
		if pod.Labels[componentLabel] != "operator" || isReady(pod) || hasEnded(pod) {
			continue
		}
		if c := p.diagnosePod(ctx, pod); c.isOverdue() {
			found = append(found, problem{reasonPodNotReady, c.text})
		}
	}
	return found
}

func (p *pass) blockedExpansions(ctx context.Context) (found []problem) {
	for _, claim := range p.claimsOf(ctx, &p.set.Spec.Template.Spec) {
		wanted := claim.Spec.Resources.Requests.Storage()
		if claim.Status.Phase != corev1.ClaimBound || claim.Status.Capacity.Storage().Cmp(*wanted) >= 0 {
			continue
		}
		if warning := p.lastWarning(ctx, claim); warning != "" {
			found = append(found, problem{reasonVolumeNotExpanded, fmt.Sprintf("claim %s has not grown to %s: %s", claim.Name, wanted, warning)})
		}
	}
	return found
}

// claimsOf returns the claims of a pod that exist.
func (p *pass) claimsOf(ctx context.Context, pod *corev1.PodSpec) (claims []*corev1.PersistentVolumeClaim) {
	for _, volume := range pod.Volumes {
		claim := &corev1.PersistentVolumeClaim{}
		if source := volume.PersistentVolumeClaim; source != nil && p.getIfAllowed(ctx, source.ClaimName, claim) {
			claims = append(claims, claim)
		}
	}
	return claims
}

func (p *pass) getIfAllowed(ctx context.Context, name string, o client.Object) (found bool) {
	err := p.uncached.Get(ctx, p.key(name), o)
	logFailedRead(ctx, client.IgnoreNotFound(err))
	return err == nil
}

func (p *pass) listIfAllowed(ctx context.Context, list client.ObjectList, selector client.ListOption) (listed bool) {
	err := p.uncached.List(ctx, list, client.InNamespace(p.cluster.Namespace), selector)
	logFailedRead(ctx, err)
	return err == nil
}

func logFailedRead(ctx context.Context, err error) {
	if err != nil {
		log.FromContext(ctx).V(1).Info("cannot read an object for the cluster's status", "error", err.Error())
	}
}

// cause says why an object is not in its declared state.
type cause struct {
	text string
	due  time.Time // from when on that is a fault; zero: at once
}

func (c cause) isOverdue() bool { return !time.Now().Before(c.due) }

// explained joins a finding and its explanations, of which any may be empty.
func explained(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ": ")
}
