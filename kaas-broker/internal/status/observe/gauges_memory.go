package observe

import (
	"errors"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
)

func (g *Gauges) createMemory(meter metric.Meter) ([]metric.Observable, error) {
	var usedErr, limitErr error
	g.memoryUsed, usedErr = meter.Int64ObservableGauge("kaas.memory.used", metric.WithUnit("By"),
		metric.WithDescription("Estimated memory in use, by consumer: requests, caches, connections, partitions, fetch sessions, members, coordinator, users or topic settings."))
	g.memoryLimit, limitErr = meter.Int64ObservableGauge("kaas.memory.limit", metric.WithUnit("By"),
		metric.WithDescription("Memory up to which each consumer may grow beside the others."))
	return []metric.Observable{g.memoryUsed, g.memoryLimit}, errors.Join(usedErr, limitErr)
}

func (g *Gauges) observeMemory(o metric.Observer) {
	observe := func(consumer string, used, limit int64) {
		labels := attributes(attribute.String("consumer", consumer))
		o.ObserveInt64(g.memoryUsed, used, labels)
		o.ObserveInt64(g.memoryLimit, limit, labels)
	}
	budget := g.broker.Memory
	observe("requests", g.broker.Server.Usage().RequestBytes, budget.Requests())
	for _, c := range limits.Consumers() {
		observe(c.String(), budget.Used(c), budget.Limit(c))
	}
}
