package cluster

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// checkChartServices records a problem for each Service of the chart that has been deleted. The
// brokers stay ready without them, but clients cannot resolve their addresses.
func (p *pass) checkChartServices(ctx context.Context) {
	headless := p.set.Spec.ServiceName
	if headless == "" {
		return // Helm creates the Services before the StatefulSet
	}
	for _, name := range []string{sharedBootstrap(p.cluster), headless} {
		if err := p.Client.Get(ctx, p.key(name), &corev1.Service{}); apierrors.IsNotFound(err) {
			p.problemf(reasonServiceMissing, "Service %s does not exist, so clients cannot connect; helm upgrade creates it again", name)
		}
	}
}
