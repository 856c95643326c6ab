package readiness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/rs/zerolog"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/required"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Condition is the type of the pod's condition.
const Condition corev1.PodConditionType = "kaas.rs/PartitionsReady"

// Reasons of the condition.
const (
	reasonReady    = "Serving"
	reasonNotReady = "NotServing"
)

const (
	lookEvery = time.Second
	// minUpdateInterval limits updates that change only the message. A broker that takes over many
	// partitions has a new message each second.
	minUpdateInterval = 10 * time.Second
	firstRetry        = time.Second
	lastRetry         = 15 * time.Second
	callTimeout       = 5 * time.Second // for one call
	// lateWrite is how long after its failure a call may still reach the API server: TCP delivers it
	// when the node's network is back.
	lateWrite = 5 * time.Minute
)

// Options describe a pod. All but Logger and Updated are required.
type Options struct {
	Client    client.Client
	Namespace string
	Pod       string
	Ready     func() error // returns nil if the broker should get traffic; must not hang
	Logger    zerolog.Logger
	// Updated gets the result of each attempt to update the condition.
	Updated func(error)
}

// Run keeps the condition in sync with Options.Ready until ctx ends. It retries while the API
// server is unavailable.
func Run(ctx context.Context, o Options) {
	if required.Check(o.Logger, o, "Client", "Namespace", "Pod", "Ready") != nil {
		return
	}
	r := reporter{options: o}
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for {
		r.look(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// state is what the condition says.
type state struct {
	status  corev1.ConditionStatus
	reason  string
	message string
}

type reporter struct {
	options    Options
	reported   state // empty before the first time
	reportedAt time.Time

	retryAt  time.Time // no call before it
	failures int       // in a row
	// unsureUntil is the time until which a failed call may have replaced the reported condition.
	unsureUntil time.Time
}

// look updates the condition if the broker's readiness has changed.
func (r *reporter) look(ctx context.Context) {
	now := state{status: corev1.ConditionTrue, reason: reasonReady}
	if err := r.options.Ready(); errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		now = state{corev1.ConditionFalse, v1alpha1.ConditionVolumeFull, err.Error()} // the operator looks for it
	} else if err != nil {
		now = state{corev1.ConditionFalse, reasonNotReady, err.Error()}
	}
	upToDate := now == r.reported && r.failures == 0 && time.Now().After(r.unsureUntil)
	if upToDate || now.status == r.reported.status && time.Since(r.reportedAt) < minUpdateInterval || time.Now().Before(r.retryAt) {
		return
	}
	err := r.patch(ctx, now)
	if r.options.Updated != nil && ctx.Err() == nil {
		r.options.Updated(err)
	}
	switch {
	case err == nil:
		if r.failures > 0 {
			r.options.Logger.Info().Msg("the pod's condition is updated again")
			r.unsureUntil = time.Now().Add(lateWrite)
		}
		r.reported, r.reportedAt, r.failures = now, time.Now(), 0
		return
	case ctx.Err() != nil:
		return
	case r.failures == 0:
		r.options.Logger.Warn().Err(err).Str("condition", string(Condition)).Msg("the pod does not say whether it is ready; this is tried again")
	}
	r.failures++
	r.retryAt = time.Now().Add(retry.Delay(firstRetry, lastRetry, r.failures))
}

// patch changes this condition alone: conditions are merged by their type.
func (r *reporter) patch(ctx context.Context, now state) error {
	condition := map[string]any{"type": Condition, "status": now.status, "reason": now.reason, "message": now.message}
	if now.status != r.reported.status {
		condition["lastTransitionTime"] = metav1.Now()
	}
	patch, err := json.Marshal(map[string]any{"status": map[string]any{"conditions": []any{condition}}})
	if err != nil {
		return fmt.Errorf("encode condition: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: r.options.Namespace, Name: r.options.Pod}}
	return r.options.Client.Status().Patch(ctx, pod, client.RawPatch(types.StrategicMergePatchType, patch))
}
