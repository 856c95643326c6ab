package endpoints

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// together is how far apart the brokers get their signals when one command deletes all pods.
const together = 2 * time.Second

// Successors tells a broker about the other pods of its StatefulSet. All fields are required.
type Successors struct {
	Client  client.Reader
	Set     client.ObjectKey // the StatefulSet
	Service string           // the headless Service
	Self    string           // this pod's name

	pending bool // the last result of Pending
}

// NoneReady reports whether no other pod is both ready and staying. It is false after an error.
func (s *Successors) NoneReady(ctx context.Context) bool {
	pods, err := s.pods(ctx)
	return err == nil && !s.hasReady(pods)
}

// Pending is declare.Platform.SuccessorPending, for one goroutine. While the API server does not
// answer, it repeats its last result, which is false at first.
//
// A terminating pod keeps its name in DNS. While it is ready, it also gets the connections to the
// bootstrap Services if they have no other ready pod.
func (s *Successors) Pending(ctx context.Context, apart time.Duration) bool {
	pending, err := s.readPending(ctx, apart)
	uninstalled := apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err)
	if err == nil || uninstalled {
		s.pending = pending
	}
	return s.pending
}

func (s *Successors) readPending(ctx context.Context, apart time.Duration) (bool, error) {
	pods, err := s.pods(ctx)
	if err != nil {
		return false, err
	}
	if !isTrue(pods[s.Self].Serving) || s.hasReady(pods) {
		return false, nil
	}
	set := &appsv1.StatefulSet{}
	if err := s.Client.Get(ctx, s.Set, set); err != nil {
		return false, err
	}
	// Brokers that are stopped together do not wait for each other's replacements. A rollout stops
	// one broker only, so it has merely coincided with the end of the others.
	awaitsReplacements := apart > together || apart > 0 && isRollingOut(set)
	return slices.ContainsFunc(podNames(set), func(name string) bool {
		pod, exists := pods[name]
		starting := exists && !isTrue(pod.Terminating)
		return name != s.Self && (starting || awaitsReplacements)
	}), nil
}

// pods returns the conditions of the pods that have an address, by name.
func (s *Successors) pods(ctx context.Context) (map[string]discoveryv1.EndpointConditions, error) {
	endpoints, err := listEndpoints(ctx, s.Client, s.Set.Namespace, s.Service)
	pods := map[string]discoveryv1.EndpointConditions{}
	for _, endpoint := range endpoints {
		pods[endpoint.TargetRef.Name] = endpoint.Conditions
	}
	return pods, err
}

func (s *Successors) hasReady(pods map[string]discoveryv1.EndpointConditions) bool {
	for name, pod := range pods {
		if name != s.Self && getsClients(pod) {
			return true
		}
	}
	return false
}

// podNames are those of the pods that the StatefulSet keeps running.
func podNames(set *appsv1.StatefulSet) (names []string) {
	if set.DeletionTimestamp != nil || set.Spec.Replicas == nil {
		return nil
	}
	for ordinal := range *set.Spec.Replicas {
		names = append(names, fmt.Sprintf("%s-%d", set.Name, ordinal))
	}
	return names
}

// isRollingOut also covers the moment between the first deletion of a pod and the status update.
func isRollingOut(set *appsv1.StatefulSet) bool {
	return set.Status.UpdateRevision != set.Status.CurrentRevision || set.Status.ObservedGeneration < set.Generation
}

func isTrue(condition *bool) bool { return condition != nil && *condition }
