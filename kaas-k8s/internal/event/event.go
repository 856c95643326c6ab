// Package event writes Kubernetes events about the resources of kaas.
package event

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// Write creates an event about o, a resource of that kind. severity is Normal or Warning.
func Write(ctx context.Context, c client.Client, kind string, o client.Object, severity, reason, message string) error {
	now := metav1.Now()
	return c.Create(ctx, &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{GenerateName: strings.ToLower(kind) + "-", Namespace: o.GetNamespace()},
		InvolvedObject: corev1.ObjectReference{
			APIVersion: v1alpha1.APIVersion, Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName(), UID: o.GetUID(),
		},
		Type: severity, Reason: reason, Message: message, Count: 1, FirstTimestamp: now, LastTimestamp: now,
		Source: corev1.EventSource{Component: "kaas"},
	})
}
