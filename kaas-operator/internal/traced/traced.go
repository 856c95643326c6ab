// Package traced records reconciliations as spans of the process's tracer provider.
package traced

import (
	"context"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Reconciler wraps the reconciler of the controller with this name.
func Reconciler(controller string, inner reconcile.Reconciler) reconcile.Reconciler {
	tracer := otel.Tracer("github.com/kaas-rs/kaas/kaas-operator")
	return reconcile.Func(func(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
		ctx, span := tracer.Start(ctx, "reconcile "+controller, trace.WithAttributes(attribute.String("k8s.object.name", request.Name)))
		defer span.End()
		result, err := inner.Reconcile(ctx, request)
		if err != nil {
			span.SetStatus(codes.Error, err.Error())
		}
		return result, err
	})
}
