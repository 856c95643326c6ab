package endpoints

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rs/zerolog"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/internal/required"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// fencePoll costs no call to the API server.
const fencePoll = 250 * time.Millisecond

var errLastEndpoint = errors.New("no other broker's pod is ready")

// UnreadyOptions describe the pods of a cluster. All but Logger are required.
type UnreadyOptions struct {
	Client    client.Client
	Namespace string
	Service   string                    // the headless Service
	PodOf     func(broker int32) string // names the pod of a broker
	Fenced    func() []int32            // returns the brokers that are down now
	Logger    zerolog.Logger
}

// MarkUnready takes the pods of fenced brokers out of the bootstrap Services, until ctx ends.
// Kubernetes needs 40 s or more to notice a lost node. Only the active controller should run it.
//
// It sets a pod's condition Ready to false, once for each fencing. Only the kubelet sets it to true
// again, which also undoes a mistaken or late change. The readiness gate stays as it is, because
// its broker would not restore it.
func MarkUnready(ctx context.Context, o UnreadyOptions) {
	if required.Check(o.Logger, o, "Client", "Namespace", "Service", "PodOf", "Fenced") != nil {
		return
	}
	type progress struct {
		done     bool
		failures int
		retryAt  time.Time
	}
	brokers := map[int32]progress{}
	for retry.Sleep(ctx, fencePoll) == nil {
		fenced := o.Fenced()
		maps.DeleteFunc(brokers, func(id int32, _ progress) bool { return !slices.Contains(fenced, id) })
		for _, id := range fenced {
			p := brokers[id]
			if p.done || time.Now().Before(p.retryAt) {
				continue
			}
			err := o.markUnready(ctx, o.PodOf(id))
			if err != nil && p.failures == 0 && ctx.Err() == nil {
				o.Logger.Warn().Err(err).Int32("broker", id).Msg("a fenced broker may still be in the bootstrap Service; this is tried again")
			}
			brokers[id] = progress{err == nil, p.failures + 1, time.Now().Add(retry.Delay(time.Second, lookEvery, p.failures+1))}
		}
	}
}

func (o UnreadyOptions) markUnready(ctx context.Context, pod string) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	endpoints, err := listEndpoints(ctx, o.Client, o.Namespace, o.Service)
	if err != nil {
		return err
	}
	fenced := map[string]bool{} // read after the list, which may show a replacement that has just joined
	for _, id := range o.Fenced() {
		fenced[o.PodOf(id)] = true
	}
	endpoints = slices.DeleteFunc(endpoints, func(e discoveryv1.Endpoint) bool { return !getsClients(e.Conditions) })
	at := slices.IndexFunc(endpoints, func(e discoveryv1.Endpoint) bool { return e.TargetRef.Name == pod })
	switch {
	case at < 0 || !fenced[pod]:
		return nil
	case !slices.ContainsFunc(endpoints, func(e discoveryv1.Endpoint) bool { return !fenced[e.TargetRef.Name] }):
		return errLastEndpoint // a fenced broker may still answer Metadata requests
	default:
		return client.IgnoreNotFound(o.patch(ctx, endpoints[at].TargetRef))
	}
}

// getsClients ignores the condition ready, which is always true in the headless Service.
func getsClients(c discoveryv1.EndpointConditions) bool {
	return isTrue(c.Serving) && !isTrue(c.Terminating)
}

// patch names the pod's UID, so the API server refuses it for a replacement with the same name.
func (o UnreadyOptions) patch(ctx context.Context, target *corev1.ObjectReference) error {
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": target.UID},
		"status": map[string]any{"conditions": []corev1.PodCondition{{
			Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: metav1.Now(),
			Reason: "BrokerFenced", Message: "the active controller has fenced this broker",
		}}},
	})
	if err != nil {
		return fmt.Errorf("encode condition: %w", err)
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: o.Namespace, Name: target.Name}}
	if err := o.Client.Status().Patch(ctx, pod, client.RawPatch(types.StrategicMergePatchType, patch)); err != nil {
		return fmt.Errorf("mark pod %s as not ready: %w", target.Name, err)
	}
	o.Logger.Info().Str("pod", target.Name).Msg("the pod of a fenced broker is marked as not ready")
	return nil
}
